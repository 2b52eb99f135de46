package trace

import (
	"fmt"
	"runtime/debug"
	"strings"
)

// RequireVersion fails unless the program was built with one of the known versions of a module.
// A known version is exact, such as "v3.3.8", or ends with a dot to cover a series, such as "v3.6.".
func RequireVersion(module string, known ...string) error {
	var dependencies []*debug.Module
	if build, hasInfo := debug.ReadBuildInfo(); hasInfo {
		dependencies = build.Deps
	}
	return requireVersion(dependencies, module, known)
}

func requireVersion(dependencies []*debug.Module, module string, known []string) error {
	hint := fmt.Sprintf("the adapter knows %s (hint: build with such a version, or unset %s)",
		strings.Join(known, ", "), Variable)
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
		return fmt.Errorf("cannot trace %s %s: %s", module, version, hint)
	}
	return fmt.Errorf("cannot trace %s, since the program does not record its version: %s", module, hint)
}
