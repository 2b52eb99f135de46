// Answers five lines with new ids, and then deadlocks. Its argument is the address to listen on.
package main

import (
	"fmt"
	"net"
	"os"
	"sync"
	"time"
)

var lock sync.Mutex

func takeTwice() {
	lock.Lock()
	lock.Lock()
}

func main() {
	server, err := net.Listen("tcp", os.Args[1]+":8080")
	if err != nil {
		panic(err)
	}
	// Without another goroutine, the runtime would report the deadlock by itself.
	go time.Sleep(time.Hour)
	for answered := 0; answered < 5; {
		connection, _ := server.Accept()
		if count, _ := connection.Read(make([]byte, 64)); count > 0 {
			answered++
			fmt.Fprintln(connection, answered)
		}
		connection.Close()
	}
	takeTwice()
	server.Close()
}
