package scenario

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"hearsay/sim"
)

// ReadableTimes makes a message easier to read. It replaces timestamps and the time of a violation
// by the number of seconds that have passed since the virtual time given in since, and origins by
// the names of their nodes.
func ReadableTimes(text string, since time.Duration) string {
	stamp := regexp.MustCompile(`/\d{19}\.\d+/[0-9a-f]+|\b\d{19}\.\d+\b|\bviolated at \S+`)
	return stamp.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '/' {
			return ""
		}
		if at, err := time.ParseDuration(strings.TrimPrefix(found, "violated at ")); err == nil {
			return fmt.Sprintf("violated at %.4fs", (at - since).Seconds())
		}
		wall, err := strconv.ParseInt(found[:19], 10, 64)
		if err != nil || wall == 0 {
			return "never"
		}
		return fmt.Sprintf("%.4fs", (time.Duration(wall-sim.RunStart) - since).Seconds())
	})
}
