package experiment

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"hearsay/node/io/bounded"
)

// A Shard is one of Count consecutive parts of a job's runs. Index counts from 0, like the
// JOB_COMPLETION_INDEX of Kubernetes.
type Shard struct {
	Index int `json:"shard"`
	Count int `json:"shards"`
}

// Whole is the shard that has all runs.
var Whole = Shard{Index: 0, Count: 1}

// maxShards is the limit of Kubernetes on the completions of an Indexed Job with a backoff limit
// for each index.
const maxShards = 100_000

// ParseShard parses "I/N".
func ParseShard(text string) (Shard, error) {
	i, n, _ := strings.Cut(text, "/")
	index, indexErr := strconv.Atoi(i)
	count, countErr := strconv.Atoi(n)
	s := Shard{Index: index, Count: count}
	if indexErr == nil && countErr == nil && s.valid() {
		return s, nil
	}
	return Shard{}, fmt.Errorf("want I/N, where N is 1 to %d and I is 0 to N-1, such as 0/4", maxShards)
}

func (s Shard) valid() bool { return 0 <= s.Index && s.Index < s.Count && s.Count <= maxShards }

func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.Index, s.Count) }

// Range returns the numbers [from, to) of the shard's runs, out of total.
func (s Shard) Range(total uint64) (from, to uint64) {
	from = total * uint64(s.Index) / uint64(s.Count)
	to = total * uint64(s.Index+1) / uint64(s.Count)
	return from, to
}

// A shardLine is one printed line of the results of a shard.
//
// The results of a shard are a sequence of JSON values, of which the first is the Job. They have to
// survive a container's log, so they are compressed, cut into pieces and printed as one short line
// of JSON per piece. Each line says where it belongs, so lines may be mixed with other output, have
// a prefix, and come in any order.
type shardLine struct {
	Format string `json:"hearsay_shard"`
	Job    string `json:"job"` // a hash of the Job, which keeps the lines of different jobs apart
	Shard
	Line  int    `json:"line"` // counted from 0
	Lines int    `json:"lines"`
	Data  []byte `json:"data"`
}

func (l *shardLine) valid() bool { return l.Shard.valid() && 0 <= l.Line && l.Line < l.Lines }

const (
	shardFormat = "v1"
	shardMarker = `{"hearsay_shard":`
	// jobHashSize is the number of bytes of the hash in shardLine.Job.
	jobHashSize = 6
	// maxListedShards is the number of missing shards that an error names.
	maxListedShards = 10
	// pieceSize keeps a line below 4096 bytes, which POSIX pipes on Linux never split.
	pieceSize = 2880
	// MaxLogSize is the size at which the kubelet rotates a container's log by default. After that,
	// `kubectl logs` shows only the newer part.
	MaxLogSize = 10 << 20
	// maxShardInput limits the text that ReadShards reads, and maxResult one decompressed result,
	// in bytes.
	maxShardInput = 1 << 30
	maxResult     = 64 << 20
	// All shards together may expand to maxExpansion times their compressed size, or else to
	// maxResult.
	maxExpansion = 200
)

// A ShardWriter collects the results of one shard.
type ShardWriter struct {
	line   shardLine
	packed bytes.Buffer
	gzip   *gzip.Writer
}

// NewShardWriter returns a writer for the results of one shard of job.
func NewShardWriter(job *Job, shard Shard) (*ShardWriter, error) {
	text, err := json.Marshal(job)
	if err != nil {
		return nil, err
	}
	hash := sha256.Sum256(text)
	w := &ShardWriter{line: shardLine{Format: shardFormat, Job: fmt.Sprintf("%x", hash[:jobHashSize]), Shard: shard}}
	w.gzip = gzip.NewWriter(&w.packed)
	return w, w.Add(job)
}

// Add appends a result.
func (w *ShardWriter) Add(result any) error { return json.NewEncoder(w.gzip).Encode(result) }

// WriteTo prints the results, with one call of out.Write for each line. It must be called only
// once.
func (w *ShardWriter) WriteTo(out io.Writer) (written int64, err error) {
	if err := w.gzip.Close(); err != nil {
		return 0, err
	}
	pieces := slices.Collect(slices.Chunk(w.packed.Bytes(), pieceSize))
	for i, piece := range pieces {
		w.line.Line = i
		w.line.Lines = len(pieces)
		w.line.Data = piece
		text, err := json.Marshal(w.line)
		if err != nil {
			return written, err
		}
		n, err := out.Write(append(text, '\n'))
		written += int64(n)
		if err != nil {
			return written, fmt.Errorf("print the results of shard %v: %w", w.line.Shard, err)
		}
	}
	return written, nil
}

// Shards are the complete results of a job.
type Shards struct {
	Job *Job
	all []*shardResults // by index
}

// shardResults are the compressed pieces of one shard that have been read, by line number.
type shardResults struct {
	Shard
	lines  int
	pieces map[int][]byte
}

// ReadShards reads what the shards of one job have printed, and ignores all other text. It fails
// unless it finds every line of every shard exactly once.
func ReadShards(in io.Reader) (*Shards, error) {
	found, err := scanShards(in, maxShardInput)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, errors.New("the input has no results of shards; " +
			"they are the output of 'hearsay sim run --shard I/N' or 'hearsay sim explore --shard I/N'")
	}
	slices.SortStableFunc(found, func(a, b *shardResults) int { return cmp.Compare(a.Index, b.Index) })
	s := &Shards{all: found}
	first := found[0]
	if err := s.checkExpansion(); err != nil {
		return nil, err
	}

	present := map[int]bool{}
	for _, one := range found {
		if len(one.pieces) != one.lines {
			return nil, fmt.Errorf("shard %v is incomplete, with %d of its %d lines; "+
				"'kubectl logs' needs --tail=-1, and loses the start of a log above 10 MiB, which more shards avoid",
				one.Shard, len(one.pieces), one.lines)
		}
		job, _, err := one.open()
		if err != nil {
			return nil, err
		}
		s.Job = cmp.Or(s.Job, job)
		switch difference := s.Job.difference(job); {
		case difference != "":
			return nil, fmt.Errorf("shards %v and %v do not belong together, because they differ in %s", first.Shard, one.Shard, difference)
		case one.Count != first.Count:
			return nil, fmt.Errorf("shards %v and %v do not belong together, because they differ in the number of shards",
				first.Shard, one.Shard)
		case present[one.Index]:
			return nil, duplicated(one.Shard)
		}
		present[one.Index] = true
	}

	if err := checkComplete(present, first.Count); err != nil {
		return nil, err
	}
	return s, nil
}

// checkComplete returns an error unless the indexes of all count shards are present.
func checkComplete(present map[int]bool, count int) error {
	var missing []string
	for i := range count {
		if !present[i] {
			missing = append(missing, Shard{Index: i, Count: count}.String())
		}
	}
	if missing == nil {
		return nil
	}
	return fmt.Errorf("%d of %d shards are missing, starting with %s; run them with --shard, and merge again",
		len(missing), count, strings.Join(missing[:min(len(missing), maxListedShards)], ", "))
}

func duplicated(s Shard) error {
	return fmt.Errorf("shard %v appears twice; if it was repeated, keep the output of one attempt", s)
}

// scanShards groups the lines of the input, which may have limit bytes, by job and shard.
func scanShards(in io.Reader, limit int64) (found []*shardResults, err error) {
	type key struct {
		job string
		Shard
	}
	byKey := map[key]*shardResults{}
	scanner := bufio.NewScanner(bounded.Reader(in, limit))
	scanner.Buffer(nil, MaxLogSize)
	for scanner.Scan() && scanner.Err() == nil { // after an error, the last line is incomplete
		start := bytes.Index(scanner.Bytes(), []byte(shardMarker))
		if start < 0 {
			continue
		}
		var line shardLine
		err := json.NewDecoder(bytes.NewReader(scanner.Bytes()[start:])).Decode(&line)
		switch {
		case line.Format != shardFormat && line.Format != "":
			return nil, fmt.Errorf("the shards have format %s, want %s; merge them with the build that ran them", line.Format, shardFormat)
		case err != nil || !line.valid():
			return nil, fmt.Errorf("a line of results is damaged: %.100s", scanner.Bytes()[start:])
		}

		k := key{job: line.Job, Shard: line.Shard}
		one := byKey[k]
		if one == nil {
			one = &shardResults{Shard: line.Shard, lines: line.Lines, pieces: map[int][]byte{}}
			byKey[k] = one
			found = append(found, one)
		}
		if _, seen := one.pieces[line.Line]; seen || line.Lines != one.lines {
			return nil, duplicated(line.Shard)
		}
		one.pieces[line.Line] = line.Data
	}
	if errors.Is(scanner.Err(), bufio.ErrTooLong) {
		return nil, fmt.Errorf("read a line of the shards: %w", bounded.TooLarge(MaxLogSize))
	}
	if err := scanner.Err(); err != nil {
		return nil, fmt.Errorf("read the results of the shards: %w", err)
	}
	return found, nil
}

// checkExpansion applies maxExpansion before any result is decoded.
func (s *Shards) checkExpansion() error {
	var packed int64
	for _, one := range s.all {
		for _, piece := range one.pieces {
			packed += int64(len(piece))
		}
	}
	left := max(maxResult, maxExpansion*packed)
	for _, one := range s.all {
		// Damage is reported when the results are decoded.
		if unpacked, err := one.unpack(); err == nil {
			n, _ := io.CopyN(io.Discard, unpacked, left+1)
			left -= n
		}
		if left < 0 {
			return one.damaged(fmt.Errorf("%w of %d times its compressed size", bounded.ErrTooLarge, maxExpansion))
		}
	}
	return nil
}

func (s *shardResults) unpack() (*gzip.Reader, error) {
	var pieces []io.Reader
	for _, line := range slices.Sorted(maps.Keys(s.pieces)) {
		pieces = append(pieces, bytes.NewReader(s.pieces[line]))
	}
	return gzip.NewReader(io.MultiReader(pieces...))
}

// decodeResult decodes the next line into result, or returns io.EOF.
func decodeResult(lines *bufio.Scanner, result any) error {
	if lines.Scan() {
		return cmp.Or(lines.Err(), json.Unmarshal(lines.Bytes(), result))
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return bounded.TooLarge(maxResult)
	}
	return cmp.Or(lines.Err(), io.EOF)
}

// open returns the job of a shard, and the lines of the results that follow it.
func (s *shardResults) open() (*Job, *bufio.Scanner, error) {
	unpacked, err := s.unpack()
	if err != nil {
		return nil, nil, s.damaged(err)
	}
	job := &Job{}
	results := bufio.NewScanner(unpacked)
	results.Buffer(nil, maxResult)
	if err := decodeResult(results, job); err != nil {
		return nil, nil, s.damaged(err)
	}
	if disk := string(job.Config.Disk); disk != "" && !slices.Contains(Disks, disk) { // it becomes part of the command for a replay
		return nil, nil, s.damaged(fmt.Errorf("their job has the unknown disk %.40q", disk))
	}
	if !job.Logs.IsZero() && job.Logs.SHA256 == nil { // it could replay any file of the reader
		return nil, nil, s.damaged(errors.New("their job has request logs without checksums"))
	}
	return job, results, nil
}

func (s *shardResults) damaged(err error) error {
	return fmt.Errorf("the results of shard %v are damaged: %w", s.Shard, err)
}

// eachResult calls visit for the results of all shards, in the order of their runs.
func eachResult[T any](s *Shards, visit func(*T) error) error {
	for _, one := range s.all {
		_, results, err := one.open()
		if err != nil {
			return err
		}
		for {
			var result T
			err := decodeResult(results, &result)
			if errors.Is(err, io.EOF) { // gzip has verified its checksum
				break
			}
			if err != nil {
				return one.damaged(err)
			}
			if err := visit(&result); err != nil {
				return err
			}
		}
	}
	return nil
}
