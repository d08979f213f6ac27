package lint

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// formerWords has former Go names, events, metrics, flags and keys, with the present ones. Names that
// are plain English too are not here.
var formerWords = map[string]string{
	// Go names and packages.
	"Roster":        "Membership",
	"Ledger":        "HardState",
	"Sponsor":       "Proposer",
	"Founder":       "Bootstrap",
	"Granters":      "Grantors",
	"granter":       "grantor",
	"Standings":     "Progress",
	"Disown":        "RejectedAsCopy",
	"PutOff":        "Deferred",
	"Watermarks":    "VersionVector",
	"takeIn":        "applied",
	"oweTo":         "scheduleStatus",
	"fromAfar":      "forwardFrom",
	"RunsAhead":     "ClockAhead",
	"SetMemo":       "SetMeta",
	"Fenced":        "NeedsSnapshot",
	"Doomed":        "PowerLoss",
	"Roamed":        "SessionRequest",
	"Tended":        "OperatorCheck",
	"Anew":          "Reseed",
	"Luck":          "NoiseSeed",
	"Tally":         "StableVotes",
	"Vague":         "Summarized",
	"gossip/roster": "gossip/membership",
	"gossip/view":   "gossip/lease",
	"node/host":     "node/server",
	"sim/wars":      "sim/pbs",
	"sim/planted":   "sim/mutants",
	"sim/history":   "sim/consistency",
	"sim/model":     "sim/spec",

	// Events.
	"below_floor":       "late_stream_dropped",
	"entry_below_floor": "late_entry_dropped",
	"bound_exceeded":    "propagation_bound_exceeded",
	"bound_kept":        "propagation_bound_met",
	"bucket_bad":        "digest_mismatch",
	"replicas_differ":   "replica_mismatch",
	"entry_mended":      "entry_repaired",
	"fell_behind":       "snapshot_needed",
	"snapshot_again":    "snapshot_restarted",
	"caught_up":         "snapshot_installed",
	"floor_raised":      "stable_advanced",
	"origin_held":       "origin_paused_future_timestamp",
	"origin_retired":    "origin_removed",
	"stamps_refused":    "timestamps_rejected",
	"stamps_accepted":   "timestamps_accepted",
	"runs_ahead":        "clock_ahead",
	"clock_off":         "clock_skew_detected",
	"clock_right":       "clock_skew_resolved",
	"rival_met":         "foreign_cluster_detected",
	"no_stream":         "message_before_stream",
	"event.pulled":      "event.pull_sent",
	"fresh_crossed":     "wan_batch_sent",
	"hedge_crossed":     "wan_hedge_sent",
	"pull_crossed":      "wan_pull_served",
	"relay_late":        "relay_timed_out",
	"write_repeated":    "write_deduplicated",
	"disk_freed":        "disk_space_recovered",
	"frame_applied":     "batch_applied",
	"frame_relayed":     "batch_relayed",
	"frame_repeated":    "batch_repeated",

	// Metrics.
	"hearsay_open_fronts":       "hearsay_open_read_views",
	"hearsay_answers_region":    "hearsay_region_lease_held",
	"hearsay_bound_exceeded":    "hearsay_propagation_bound_exceeded",
	"hearsay_refused_nodes":     "hearsay_clock_rejected_nodes",
	"hearsay_peer_ahead_writes": "hearsay_node_missing_writes",
	"hearsay_turn_seconds":      "hearsay_step_seconds",
	"hearsay_turn_inputs_total": "hearsay_step_inputs_total",

	// Keys of the status.
	"takes_no_writes": "not_ready",

	// Flags, and the variables that set them.
	"--found":            "cluster init",
	"--bound":            "--propagation-bound",
	"--everywhere":       "--all-nodes",
	"--sometimes":        "--expect-event",
	"--sync-every":       "--sync-interval",
	"HEARSAY_FOUND":      "cluster init",
	"HEARSAY_BOUND":      "HEARSAY_PROPAGATION_BOUND",
	"HEARSAY_EVERYWHERE": "HEARSAY_ALL_NODES",
	"HEARSAY_SOMETIMES":  "HEARSAY_EXPECT_EVENT",
	"HEARSAY_SYNC_EVERY": "HEARSAY_SYNC_INTERVAL",

	// Keys of scenarios.
	"floor_age":  "gc_min_age",
	"floor_step": "gc_step",
}

// TestFormerWords checks that no file but the changelog and this one has a former name.
func TestFormerWords(t *testing.T) {
	var words []string
	for word := range formerWords {
		words = append(words, regexp.QuoteMeta(word))
	}
	slices.Sort(words)
	// A letter before a word may be that of \n in a string.
	former := regexp.MustCompile(`(?:^|\W|\\n)(` + strings.Join(words, "|") + `)(?:$|[^\w-]|_(?:bucket|count|sum)\b)`)
	for _, file := range repositoryFiles(t) {
		if file == "CHANGELOG.md" || file == "lint_words_test.go" {
			continue
		}
		number := 0
		for line := range strings.Lines(readFile(t, file)) {
			number++
			for _, found := range former.FindAllStringSubmatch(line, -1) {
				t.Errorf("%s:%d says %s, which is called %s now", file, number, found[1], formerWords[found[1]])
			}
		}
	}
}

// repositoryFiles returns all files but those that are built, downloaded or reported.
func repositoryFiles(t *testing.T) (files []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", ".cache", "bin", "node_modules", "out", "failures"}, d.Name()):
			return filepath.SkipDir
		case d.Type().IsRegular():
			files = append(files, file)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
