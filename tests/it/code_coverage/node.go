// Runs first() only until its first kill, and again() only afterwards. Usage: node FOLDER
package main

import (
	"os"
	"time"

	_ "whitewater/adapters/cover"
)

func first() string {
	return "/first"
}

func again() string {
	return "/again"
}

func small() {
	println("never")
}

func large() {
	println("never")
	func() {
		println("never")
	}()
	small()
}

func main() {
	if len(os.Args) > 2 {
		large()
	}
	mark := again
	if _, err := os.Stat(os.Args[1] + "/first"); err != nil {
		mark = first
	}
	name := mark()
	time.Sleep(300 * time.Millisecond)
	_ = os.WriteFile(os.Args[1]+name, nil, 0o644)
	time.Sleep(time.Hour)
}
