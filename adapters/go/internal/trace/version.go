package trace

import (
	"fmt"
	"reflect"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

// RequireVersion fails unless the program was built with one of the known versions of a module.
// A known version is exact, such as "v3.3.8", or ends with a dot to cover a series, such as "v3.6.".
func RequireVersion(module string, known ...string) error {
	return requireVersion(recordedDependencies(), module, known)
}

// RequireVersionOf is RequireVersion for the module of a function. It works in the binaries of `go test` too, which
// record no dependencies: the path of the function's source has the version, as in raft@v1.7.3/api.go.
func RequireVersionOf(function any, module string, known ...string) error {
	address := reflect.ValueOf(function).Pointer()
	source, _ := runtime.FuncForPC(address).FileLine(address)
	dependencies := recordedDependencies()
	if found := versionInPath.FindStringSubmatch(source); found != nil {
		dependencies = append(dependencies, &debug.Module{Path: module, Version: found[1]})
	}
	return requireVersion(dependencies, module, known)
}

var (
	versionInPath = regexp.MustCompile(`.*@(v[^/]+)/`)
	seriesEnd     = regexp.MustCompile(`\.(,|$)`)
)

func recordedDependencies() []*debug.Module {
	if build, hasInfo := debug.ReadBuildInfo(); hasInfo {
		return build.Deps
	}
	return nil
}

func requireVersion(dependencies []*debug.Module, module string, known []string) error {
	for _, dependency := range dependencies {
		if dependency.Path != module {
			continue
		}
		version := dependency.Version
		// A replacement by a folder has no version, and counts as a patch of the required one.
		if other := dependency.Replace; other != nil && strings.HasPrefix(other.Version, "v") {
			version = other.Version
		}
		for _, accepted := range known {
			if version == accepted || strings.HasSuffix(accepted, ".") && strings.HasPrefix(version, accepted) {
				return nil
			}
		}
		return fmt.Errorf("cannot trace %s %s: the adapter knows %s (hint: build with such a version, or unset %s)",
			module, version, seriesEnd.ReplaceAllString(strings.Join(known, ", "), ".x$1"), Variable)
	}
	return fmt.Errorf("cannot trace %s, since the program does not record its version "+
		"(hint: build it as a Go module, and give `go test` the flag -trimpath if the library is vendored or replaced)", module)
}
