// Package version identifies the build of hearsay.
//
// The release number is kept in this file instead of in a git tag, so that every way of building
// reports it. The linker can override both the number and the commit:
//
//	go build -ldflags '-X hearsay/node/server/version.number=0.1.1 -X hearsay/node/server/version.commit=4d01e9b5' ./cmd/hearsay
package version

import "runtime/debug"

var (
	number = "0.3.0-dev" // 'make release' reads this line
	commit string
)

// shortCommit is the number of hexadecimal digits by which a commit is shown.
const shortCommit = 8

// Number returns the release number, such as "0.1.0".
func Number() string { return number }

// Commit returns the abbreviated git commit of the source, followed by ".dirty" if the source had
// uncommitted changes. It returns "unknown" for a build outside a git repository, unless the linker
// has set the commit.
func Commit() string {
	if commit != "" {
		return commit
	}
	var settings []debug.BuildSetting
	if info, ok := debug.ReadBuildInfo(); ok {
		settings = info.Settings
	}
	return commitOf(settings)
}

func commitOf(settings []debug.BuildSetting) string {
	revision := unknown
	dirty := ""
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), shortCommit)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = ".dirty"
		}
	}
	return revision + dirty
}

const unknown = "unknown"

// String returns the number and, if it is known, the commit as a semantic version, such as
// "0.1.0+4d01e9b5".
func String() string {
	if c := Commit(); c != unknown {
		return number + "+" + c
	}
	return number
}
