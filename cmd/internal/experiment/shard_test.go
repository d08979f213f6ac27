package experiment

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// printed returns the lines of a shard with one result, which is too large for a single line.
func printed(t *testing.T, job Job, shard Shard) (lines []string, result string) {
	t.Helper()
	for range 500 {
		result += rand.Text()
	}
	w, err := NewShardWriter(&job, shard)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := w.Add(result); err != nil {
		t.Fatal(err)
	}
	if _, err := w.WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	lines = slices.Collect(strings.Lines(out.String()))
	if len(lines) < 3 || len(lines[0]) > 4096 {
		t.Fatalf("%d lines, the first of %d bytes; want several of at most 4096", len(lines), len(lines[0]))
	}
	return lines, result
}

func TestReadShards(t *testing.T) {
	job := Job{Build: "1", Scenario: "a"}
	a, first := printed(t, job, Shard{0, 2})
	b, second := printed(t, job, Shard{1, 2})
	otherBuild, _ := printed(t, Job{Build: "2", Scenario: "a"}, Shard{1, 2})
	otherCount, _ := printed(t, job, Shard{1, 3})
	otherPath, _ := printed(t, Job{Build: "1", Scenario: "a", Path: "elsewhere"}, Shard{1, 2})
	before, data, _ := strings.Cut(b[1], `"data":"`)
	// Swapping two groups of four characters keeps the base64 valid, so that only the decompression
	// can notice it.
	flipped := []string{before + `"data":"` + data[4:8] + data[:4] + data[8:]}

	read := func(lines []string) (results []string, err error) {
		shards, err := ReadShards(strings.NewReader(strings.Join(lines, "")))
		if err != nil {
			return nil, err
		}
		err = eachResult(shards, func(r *string) error {
			results = append(results, *r)
			return nil
		})
		return results, err
	}

	mixed := slices.Concat(b[1:], []string{"progress\n", "12:00 " + a[0]}, a[1:], b[:1])
	if results, err := read(mixed); err != nil || !slices.Equal(results, []string{first, second}) {
		t.Errorf("in any order, with other text: %d results, %v; want both in order", len(results), err)
	}

	for _, tt := range []struct {
		name  string
		lines []string
		want  string // part of the error
	}{
		{"nothing", []string{"progress\n"}, "no results"},
		{"missing", a, "1 of 2 shards are missing, starting with 1/2"},
		{"twice", slices.Concat(a, b, b), "shard 1/2 appears twice"},
		{"twice, from two places", slices.Concat(a, b, otherPath), "shard 1/2 appears twice"},
		{"a rotated log", slices.Concat(a, b[1:]), "shard 1/2 is incomplete"},
		{"a line cut short", slices.Concat(a, b[1:], []string{b[0][:200]}), "damaged"},
		{"changed data", slices.Concat(a, b[:1], flipped, b[2:]), "damaged"},
		{"another build", slices.Concat(a, otherBuild), "their build"},
		{"another number of shards", slices.Concat(a, otherCount), "the number of shards"},
		{"another format", []string{strings.Replace(a[0], `"v1"`, `"v2"`, 1)}, "format v2"},
		{"an endless line", []string{strings.Repeat("x", MaxLogSize+1)}, "limit of 10 MiB"},
	} {
		if _, err := read(tt.lines); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: error %v, want %q", tt.name, err, tt.want)
		}
	}
}

func TestShardsCoverEveryRunOnce(t *testing.T) {
	for _, total := range []uint64{0, 1, 7, 64 << 32} {
		for _, count := range []int{1, 3, 8, maxShards} {
			next := uint64(0)
			for i := range count {
				from, to := Shard{i, count}.Range(total)
				if from != next || to-from > total/uint64(count)+1 {
					t.Fatalf("shard %d/%d of %d runs is [%d, %d), want an even part from %d", i, count, total, from, to, next)
				}
				next = to
			}
			if next != total {
				t.Errorf("%d shards have %d of %d runs", count, next, total)
			}
		}
	}
}

func TestParseShard(t *testing.T) {
	for text, valid := range map[string]bool{
		"0/1":          true,
		"99999/100000": true,
		"4/4":          false,
		"-1/4":         false,
		"0/0":          false,
		"0/100001":     false,
		"1":            false,
		"$(INDEX)/4":   false,
	} {
		s, err := ParseShard(text)
		if (err == nil) != valid {
			t.Errorf("ParseShard(%q) = %v, %v; want valid: %t", text, s, err, valid)
		}
		if err == nil && s.String() != text {
			t.Errorf("ParseShard(%q) = %v", text, s)
		}
	}
}

func TestShardsMustHaveTheRunsOfTheirJob(t *testing.T) {
	for _, tt := range []struct {
		count uint64
		seeds []uint64
		want  string
	}{
		{count: 0, want: "no runs"},
		{count: 2, seeds: []uint64{1}, want: "have 1 runs, want 2"},
		{count: 2, seeds: []uint64{1, 1}, want: "another seed"},
	} {
		w, err := NewShardWriter(&Job{}, Whole)
		for _, seed := range tt.seeds {
			err = errors.Join(err, w.Add(report.Run{Seed: seed}))
		}
		var out bytes.Buffer
		_, writeErr := w.WriteTo(&out)
		shards, readErr := ReadShards(&out)
		if err := errors.Join(err, writeErr, readErr); err != nil {
			t.Fatal(err)
		}
		f := &scenario.File{Seeds: scenario.Seeds{From: 1, Count: tt.count}, Variants: []scenario.Variant{nil}}
		err = shards.AddTo(&Report{}, &Sweep{File: f, Replay: func(uint64, scenario.Variant) string { return "" }})
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("the seeds %v of %d: error %v, want %q", tt.seeds, tt.count, err, tt.want)
		}
	}
}

func TestShardsExpandWithinLimits(t *testing.T) {
	testenv.LongOnly(t, "decodes 64 MiB of JSON")
	pack := func(text string) []byte {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		fmt.Fprint(w, text)
		w.Close()
		return b.Bytes()
	}
	read := func(data []byte) error {
		line, _ := json.Marshal(shardLine{Format: shardFormat, Shard: Whole, Lines: 1, Data: data})
		_, err := ReadShards(bytes.NewReader(line))
		return err
	}
	// Concatenated gzip streams are one valid stream, so only one MiB has to be compressed.
	const (
		mebibyte = 1 << 20
		result   = "{ }\n"
	)
	full := bytes.Repeat(pack(strings.Repeat(result, mebibyte/len(result))), maxResult/mebibyte)
	if err := read(full); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	for want, data := range map[string][]byte{
		"200 times its compressed size": append(full, pack("\n")...),
		"64 MiB":                        bytes.Repeat(pack(strings.Repeat("a", mebibyte)), maxResult/mebibyte), // in a single line
	} {
		if err := read(data); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("ReadShards = %v, want the limit of %s", err, want)
		}
	}
}

// Without checksums, a job could name any directory, and replay any file in it.
func TestShardsCannotReplayAnyFile(t *testing.T) {
	lines, _ := printed(t, Job{Scenario: "a", Logs: scenario.Logs{Dir: "/home"}}, Whole)
	_, err := ReadShards(strings.NewReader(strings.Join(lines, "")))
	if err == nil || !strings.Contains(err.Error(), "without checksums") {
		t.Errorf("got %v, want a refusal of the logs", err)
	}
}
