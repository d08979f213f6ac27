package server_test

import (
	"bytes"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/client"
	"hearsay/node/server"
)

// The archives in testdata/clocks have the directories of two nodes of release 0.2.0. The clock of
// the second node was ahead for the last two columns, and has then been corrected:
//
//	key            first node  second node  first node
//	changed        "first"     "ahead"
//	created                    "ahead"
//	deleted        "first"     "ahead"      deletion
//	deleted ahead  "first"     deletion
//	only first                              "later"
//	overwritten    "first"     "ahead"      "later"
//
// The first node has none of the writes of the second.
const (
	// The clock was 73 years ahead, and the second node is fenced.
	fencedFixture = "testdata/clocks/0.2.0-fenced.zip"
	// The clock was an hour ahead. The second node was removed, and has yet to merge its file. It
	// has also written the key "ttl", with a TTL of a day.
	returningFixture = "testdata/clocks/0.2.0-returning.zip"
)

// clockFixturesRecorded is the true time of their writes, to within a few seconds.
var clockFixturesRecorded = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

// A shiftedClock is ahead of the machine's wall clock.
type shiftedClock struct {
	server.SystemClock
	by time.Duration
}

func clockAt(now time.Time) shiftedClock {
	return shiftedClock{SystemClock: server.NewSystemClock(), by: time.Until(now)}
}

func (c shiftedClock) Read() clock.Reading {
	r := c.SystemClock.Read()
	r.Wall += int64(c.by)
	return r
}

// awaitValues waits until s has exactly the given values in the namespace of the fixtures.
func awaitValues(t *testing.T, s *server.Server, want map[string]string) {
	t.Helper()
	c := clientOf(t, s)
	got := map[string]string{}
	defer func() {
		if t.Failed() {
			t.Logf("the values are %q, want %q", got, want)
		}
	}()
	await(t, "the values at "+s.Identity().Name, func() bool {
		clear(got)
		keys, _, err := c.List(t.Context(), fixtureNamespace, "", "")
		for _, k := range keys {
			if e, err := c.Get(t.Context(), fixtureNamespace, k.Name); err == nil {
				got[k.Name] = string(e.Value)
			}
		}
		return err == nil && maps.Equal(got, want)
	})
}

func backupOf(t *testing.T, s *server.Server) []byte {
	t.Helper()
	backup := noError(adminOf(t, s).Backup(t.Context()))(t)
	defer backup.Close()
	return noError(io.ReadAll(backup))(t)
}

func restore(t *testing.T, s *server.Server, file []byte) {
	t.Helper()
	noError(adminOf(t, s).Restore(t.Context(), bytes.NewReader(file), client.RestoreOptions{Wait: client.MaxWait}))(t)
}

// checkRemedyForALead follows "Timestamps are ahead" in docs/runbook.md: it restores a backup of s
// into a new cluster, whose clock is c.
func checkRemedyForALead(t *testing.T, s *server.Server, c server.Clock, want map[string]string) {
	t.Helper()
	const year = 365 * 24 * time.Hour
	if lead := s.Status().Freshness.Lead; lead < (70 * year).Seconds() {
		t.Fatalf("the lead is %.0f s, want over 70 years", lead)
	}
	file := backupOf(t, s)
	for range 2 { // a backup of the new cluster must not bring the lead back either
		cfg := config(t.TempDir())
		cfg.Cluster = fixtureCluster
		cfg.Clock = c
		fresh := open(t, cfg)
		awaitReady(t, fresh)
		restore(t, fresh, file)
		awaitValues(t, fresh, want)

		want["changed"] += ", and again"
		info := noError(clientOf(t, fresh).Put(t.Context(), fixtureNamespace, "changed", []byte(want["changed"])))(t)
		if limit := (clock.Timestamp{Wall: clock.TimeOf(c.Read().Wall).Add(cfg.Node.MaxSkew)}); info.Version > limit.String() {
			t.Errorf("a write in the new cluster has the version %s, want it below %v", info.Version, limit)
		}
		if lead := fresh.Status().Freshness.Lead; lead > cfg.Node.MaxSkew.Seconds() {
			t.Errorf("the new cluster has a lead of %.0f s", lead)
		}
		file = backupOf(t, fresh)
	}
}

func TestFencedNodeResumesWithAllItsWrites(t *testing.T) {
	c := clockAt(clockFixturesRecorded.Add(time.Minute))
	first, second := openFixtureNodes(t, unzip(t, fencedFixture), c)
	want := map[string]string{"changed": "ahead", "created": "ahead", "deleted": "ahead", "only first": "later", "overwritten": "ahead"}
	awaitValues(t, first, want)
	awaitValues(t, second, want)

	want["overwritten"] = "after the upgrade"
	noError(clientOf(t, first).Put(t.Context(), fixtureNamespace, "overwritten", []byte(want["overwritten"])))(t)
	awaitValues(t, second, want)
	checkRemedyForALead(t, first, c, want)
}

func TestClusterThatRanInTheYear2099MovesToANewOne(t *testing.T) {
	dir := t.TempDir()
	saveClusterKey(t, dir)
	first, second := createFixtureNodes(t, dir, clockAt(time.Date(2099, time.January, 1, 0, 0, 0, 0, time.UTC)))
	noError(clientOf(t, first).Account().CreateNamespace(t.Context(), fixtureNamespace))(t)
	noError(clientOf(t, first).Put(t.Context(), fixtureNamespace, "changed", []byte("in 2099")))(t)
	for _, s := range []*server.Server{first, second} {
		if err := s.Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	now := &fastClock{SystemClock: server.NewSystemClock()}
	first, second = openFixtureNodes(t, dir, now)
	await(t, "the nodes to believe their corrected clocks", func() bool {
		now.by.Add(int64(time.Minute)) // they doubt a step back for ten minutes
		return first.Status().Freshness.Lead > 0 && second.Status().Freshness.Lead > 0
	})
	awaitReady(t, second)
	noError(clientOf(t, second).Put(t.Context(), fixtureNamespace, "created", []byte("afterwards")))(t)
	checkRemedyForALead(t, first, now, map[string]string{"changed": "in 2099", "created": "afterwards"})
}

func TestPendingReturningFileIsLeftToTheOperator(t *testing.T) {
	dir := unzip(t, returningFixture)
	files := noError(filepath.Glob(filepath.Join(dir, fixtureSecond, "returning-*.backup")))(t)
	first, second := openFixtureNodes(t, dir, clockAt(clockFixturesRecorded.Add(time.Minute)))
	if listed := second.Status().RemovedBackups; len(files) != 1 || !slices.Equal(listed, files) {
		t.Fatalf("the status lists %q, want the one file of %q", listed, files)
	}
	awaitPath(t, second, "/metrics", 200, "\nhearsay_removed_node_backups 1\n")
	awaitValues(t, second, map[string]string{"changed": "first", "deleted ahead": "first", "only first": "later", "overwritten": "later"})

	restore(t, second, noError(os.ReadFile(files[0]))(t))
	awaitValues(t, first, map[string]string{
		"changed": "ahead", "created": "ahead", "only first": "later", "overwritten": "later", "ttl": "ahead",
	})
	expires := time.Unix(readContents(t, clientOf(t, first))["ttl"].Expiration, 0)
	if ttl := expires.Sub(clockFixturesRecorded); (ttl - 24*time.Hour).Abs() > time.Minute {
		t.Errorf("the value with a TTL of a day lives for %v", ttl)
	}
	if lead := second.Status().Freshness.Lead; lead > 1 {
		t.Errorf("the restore has caused a lead of %.0f s", lead)
	}

	var lost []string
	for _, c := range second.Conflicts() {
		lost = append(lost, c.Key+": "+c.Loser.Prefix+" of "+c.Loser.Writer())
		if c.Doubtful || c.Loser.At.After(c.Winner.At) {
			t.Errorf("the conflict is %+v, want it certain, with a loser that is not later than the winner", c)
		}
	}
	if want := []string{"deleted: ahead of second", "overwritten: ahead of second"}; !slices.Equal(lost, want) {
		t.Errorf("the conflicts are %q, want %q", lost, want)
	}
	if n := second.Status().Events["conflict_resolved"]; n != 2 {
		t.Errorf("the node has counted %d conflicts, want 2", n)
	}
}

func TestRestartAfterAWeekendWithOneMemberDead(t *testing.T) {
	dir := t.TempDir()
	saveClusterKey(t, dir)
	friday := clockAt(time.Now().Add(-72 * time.Hour))
	first, second := createFixtureNodes(t, dir, friday)
	cfg := config(t.TempDir(), first.PeerAddr())
	cfg.Cluster = fixtureCluster
	cfg.Clock = friday
	cfg.Security.ClusterKey = filepath.Join(dir, fixtureKey)
	dead := open(t, cfg)
	awaitReady(t, dead)
	c := clientOf(t, dead)
	noError(c.Account().CreateNamespace(t.Context(), fixtureNamespace))(t)
	noError(c.Put(t.Context(), fixtureNamespace, "old", []byte("friday"), client.TTL(24*time.Hour)))(t)
	for _, s := range []*server.Server{first, second, dead} {
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}

	first, second = openFixtureNodes(t, dir, server.NewSystemClock())
	c = clientOf(t, first)
	c.Level = client.Local
	noError(c.Put(t.Context(), fixtureNamespace, "new", []byte("monday"), client.TTL(time.Hour)))(t)
	awaitValues(t, second, map[string]string{"new": "monday"})
	if ttl := time.Until(time.Unix(readContents(t, c)["new"].Expiration, 0)); ttl > time.Hour {
		t.Errorf("the value with a TTL of an hour lives for %v", ttl)
	}
	if lead := first.Status().Freshness.Lead; lead > 1 {
		t.Errorf("the downtime has caused a lead of %.0f s", lead)
	}
}
