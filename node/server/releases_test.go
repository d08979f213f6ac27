package server_test

import (
	"archive/zip"
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"math"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/wire"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server"
	"hearsay/node/server/version"
	"hearsay/store/pebblestore"
)

var writeRelease = flag.Bool("write-release", false, "record the fixtures of this release in testdata/releases, unless they exist")

// The fixtures of a release are a zip archive, testdata/releases/VERSION.zip, with these files.
const (
	fixtureFirst    = "first"         // the data directory of one of two nodes
	fixtureSecond   = "second"        // that of the other node
	fixtureState    = "state.json"    // the first node's gossip.SavedState
	fixtureContents = "contents.json" // what clients could read, by key
	fixtureBackup   = "backup"
	fixtureBookmark = "bookmark"    // of the session that made the writes
	fixtureKey      = "cluster.key" // which has signed the bookmark
	fixtureFrames   = "frames"      // the golden frames of gossip/wire, as a stream

	// The nodes dial the ports that they had before, where they must not find the cluster of
	// another test.
	fixtureCluster   = "fixtures"
	fixtureNamespace = "notes"
)

// TestReleases enforces docs/upgrades.md: this build must read what the releases in
// testdata/releases have written.
func TestReleases(t *testing.T) {
	if *writeRelease {
		writeFixtures(t, filepath.Join("testdata", "releases", version.Number()+".zip"))
	}
	archives, err := filepath.Glob("testdata/releases/*.zip")
	if err != nil {
		t.Fatal(err)
	}
	// A name with a commit was recorded by the final commit of its release, and one without it some
	// time before.
	for _, name := range []string{"0.1.0.zip", "0.1.0+0fef3807.zip", "0.2.0.zip", "0.2.0+a96093f6.zip"} {
		if !slices.Contains(archives, filepath.Join("testdata", "releases", name)) {
			t.Errorf("%s is missing, but the data of a release must open in every later one", name)
		}
	}
	for _, path := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".zip"), func(t *testing.T) {
			dir := unzip(t, path)
			t.Run("state", func(t *testing.T) { checkState(t, dir) })
			t.Run("data", func(t *testing.T) { checkData(t, dir) })
			t.Run("backup", func(t *testing.T) { checkBackup(t, dir) })
			t.Run("frames", func(t *testing.T) { checkFrames(t, dir) })
		})
	}
}

// unzip returns a temporary directory with the files of the archive at path.
func unzip(t *testing.T, path string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	archive := noError(zip.OpenReader(path))(t)
	if err := errors.Join(os.CopyFS(dir, archive), archive.Close()); err != nil {
		t.Fatal(err)
	}
	return dir
}

// checkState looks for fields that were renamed or removed. Nodes store their state as JSON, so a
// node would forget such a field, which may be a vote, without any error.
func checkState(t *testing.T, dir string) {
	in := json.NewDecoder(bytes.NewReader(readFixture(t, dir, fixtureState)))
	in.DisallowUnknownFields()
	var want gossip.SavedState
	if err := in.Decode(&want); err != nil {
		t.Fatal(err)
	}
	if got := savedState(t, dir); !reflect.DeepEqual(got, want) {
		t.Errorf("the saved state is %+v, want %+v", got, want)
	}
}

func checkData(t *testing.T, dir string) {
	first, second := openFixtureNodes(t, dir, server.NewSystemClock())
	for _, s := range []*server.Server{first, second} {
		c := clientOf(t, s)
		c.Session = &client.Session{Bookmark: string(readFixture(t, dir, fixtureBookmark))}
		checkContents(t, c, dir)
	}
	write(t, first, "after", "the upgrade")
	awaitValue(t, second, "after", "the upgrade")
}

func checkBackup(t *testing.T, dir string) {
	cfg := config(t.TempDir())
	cfg.Cluster = fixtureCluster
	s := open(t, cfg)
	awaitReady(t, s)
	restore(t, s, readFixture(t, dir, fixtureBackup))
	checkContents(t, clientOf(t, s), dir)
}

// fencedStatus is the golden frame of a status with the flag "fenced". This build must understand
// it, but never sends it.
const fencedStatus = "0000001c03039690000197cf186cc6acd4b0000300000000c2c3c0c037fdf682"

// checkFrames decodes each frame and encodes it again. The result must be the same, because this
// build also has to send messages that the release understands.
func checkFrames(t *testing.T, dir string) {
	want := readFixture(t, dir, fixtureFrames)
	var got []byte
	if len(want) == 0 {
		t.Fatal("the fixture has no frames")
	}
	frames := wire.NewReader(bytes.NewReader(want))
	for len(got) < len(want) {
		frame := noError(frames.Next())(t)
		if wire.IsHello(frame) {
			hello := noError(wire.DecodeHello(frame))(t)
			got = noError(wire.NewEncoder().AppendHello(got, hello))(t)
		} else {
			message := noError(wire.Decode(frame))(t)
			if fenced := noError(hex.DecodeString(fencedStatus))(t); bytes.HasPrefix(want[len(got):], fenced) {
				got = append(got, fenced...)
				continue
			}
			got = noError(wire.NewEncoder().Append(got, message))(t)
		}
		if !bytes.HasPrefix(want, got) {
			t.Fatalf("this build encodes this frame differently:\n%s", hex.Dump(frame))
		}
	}
}

// A content is what a client can read of a key.
type content struct {
	Value, Metadata []byte
	Expiration      int64
}

func readContents(t *testing.T, c *client.Client) map[string]content {
	t.Helper()
	keys, _, err := c.List(t.Context(), fixtureNamespace, "", "")
	if err != nil {
		t.Fatal(err)
	}
	contents := map[string]content{}
	for _, k := range keys {
		e := noError(c.Get(t.Context(), fixtureNamespace, k.Name))(t)
		contents[k.Name] = content{Value: e.Value, Metadata: e.Metadata, Expiration: k.Expiration}
	}
	return contents
}

func checkContents(t *testing.T, c *client.Client, dir string) {
	t.Helper()
	var want map[string]content
	if err := json.Unmarshal(readFixture(t, dir, fixtureContents), &want); err != nil {
		t.Fatal(err)
	}
	got := readContents(t, c)
	if len(got) != len(want) || len(want) == 0 {
		t.Errorf("there are %d keys, want %d", len(got), len(want))
	}
	for key, w := range want {
		g, ok := got[key]
		if !ok {
			t.Errorf("%s is missing", key)
			continue
		}
		if !bytes.Equal(g.Value, w.Value) {
			t.Errorf("%s is %.40q, want %.40q", key, g.Value, w.Value)
		}
		if !bytes.Equal(g.Metadata, w.Metadata) {
			t.Errorf("%s has the metadata %s, want %s", key, g.Metadata, w.Metadata)
		}
		if g.Expiration != w.Expiration {
			t.Errorf("%s expires at %d, want %d", key, g.Expiration, w.Expiration)
		}
	}
}

func writeFixtures(t *testing.T, path string) {
	if _, err := os.Stat(path); err == nil {
		t.Fatalf("%s exists, and the fixtures of a release never change: raise the number in node/server/version first", path)
	}
	dir := t.TempDir()
	save := func(name string, data []byte) {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	saveClusterKey(t, dir)
	// The fixtures must not be in the future for a machine whose clock is a little late.
	lastYear := clockAt(time.Now().AddDate(-1, 0, 0))
	session := &client.Session{}
	put := func(s *server.Server, key string, value []byte, opts ...client.WriteOption) {
		c := clientOf(t, s)
		c.Session = session
		noError(c.Put(t.Context(), fixtureNamespace, key, value, opts...))(t)
	}
	stop := func(nodes ...*server.Server) {
		for _, s := range nodes {
			if err := s.Leave(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}

	first, second := createFixtureNodes(t, dir, lastYear)
	noError(clientOf(t, first).Account().CreateNamespace(t.Context(), fixtureNamespace))(t)
	put(first, "plain", []byte("overwritten"))
	put(first, "deleted", []byte("gone"))
	put(second, "empty", nil)
	put(second, "große Überraschung", bytes.Repeat([]byte("its chunks\n"), 100_000))
	stop(first, second)

	// Pebble has moved the earlier writes to tables, and keeps the following ones in its log.
	first, second = openFixtureNodes(t, dir, lastYear)
	put(second, "plain", []byte("\x00binary\xff"))
	put(first, "expires", []byte("later"), client.ExpireAt(time.Unix(math.MaxInt32, 0)),
		client.Metadata(json.RawMessage(`{"tags":["a","b"]}`)))
	noError(clientOf(t, first).Delete(t.Context(), fixtureNamespace, "deleted"))(t)
	save(fixtureBookmark, []byte(session.Bookmark))
	save(fixtureContents, noError(json.Marshal(readContents(t, clientOf(t, first))))(t))
	save(fixtureBackup, backupOf(t, first))
	stop(first, second)

	save(fixtureState, noError(json.Marshal(savedState(t, dir)))(t))

	var frames []byte
	for _, golden := range noError(filepath.Glob("../../gossip/wire/testdata/v*/*.hex"))(t) {
		text := strings.ReplaceAll(string(noError(os.ReadFile(golden))(t)), "\n", "")
		frames = append(frames, noError(hex.DecodeString(text))(t)...)
	}
	save(fixtureFrames, frames)

	var zipped bytes.Buffer
	archive := zip.NewWriter(&zipped)
	err := errors.Join(archive.AddFS(os.DirFS(dir)), archive.Close(), os.MkdirAll(filepath.Dir(path), 0o755))
	if err := errors.Join(err, os.WriteFile(path, zipped.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func saveClusterKey(t *testing.T, dir string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, fixtureKey), []byte("the-cluster-key-of-the-fixtures-is-no-secret\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// openFixtureNodes starts the two nodes in dir, and waits until they are ready.
func openFixtureNodes(t *testing.T, dir string, c server.Clock) (first, second *server.Server) {
	t.Helper()
	return startFixtureNodes(t, dir, c, false)
}

// createFixtureNodes is like openFixtureNodes, but lets the nodes create a cluster.
func createFixtureNodes(t *testing.T, dir string, c server.Clock) (first, second *server.Server) {
	t.Helper()
	return startFixtureNodes(t, dir, c, true)
}

func startFixtureNodes(t *testing.T, dir string, c server.Clock, mayCreate bool) (first, second *server.Server) {
	t.Helper()
	start := func(name string, seeds ...string) *server.Server {
		cfg := config(filepath.Join(dir, name), seeds...)
		cfg.Cluster = fixtureCluster
		cfg.Name = name
		cfg.Clock = c
		cfg.Security.ClusterKey = filepath.Join(dir, fixtureKey)
		cfg.Node.Bootstrap = cfg.Node.Bootstrap && mayCreate
		return open(t, cfg)
	}
	first = start(fixtureFirst)
	second = start(fixtureSecond, first.PeerAddr())
	awaitReady(t, first)
	awaitReady(t, second)
	return first, second
}

// savedState reads the state of the first node from a copy of its store, so that the node itself is
// the first to open the original.
func savedState(t *testing.T, dir string) gossip.SavedState {
	t.Helper()
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(filepath.Join(dir, fixtureFirst, "store"))); err != nil {
		t.Fatal(err)
	}
	st := noError(pebblestore.Open(copied, pebblestore.DefaultOptions()))(t)
	defer st.Close()
	return noError(node.ReadSavedState(st))(t)
}

func clientOf(t *testing.T, s *server.Server) *client.Client {
	port := httptest.NewServer(s.ClientHandler())
	t.Cleanup(port.Close)
	return &client.Client{URL: port.URL, Level: client.All, ReadWait: client.MaxWait}
}

func adminOf(t *testing.T, s *server.Server) *client.Admin {
	port := httptest.NewServer(s.AdminHandler())
	t.Cleanup(port.Close)
	return client.NewAdmin(port.URL)
}

func readFixture(t *testing.T, dir, name string) []byte {
	t.Helper()
	return noError(os.ReadFile(filepath.Join(dir, name)))(t)
}
