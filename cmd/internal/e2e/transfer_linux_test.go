package e2e

import (
	"bufio"
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

var transferProgram = flag.String("hearsay", "", "another build whose commands BenchmarkTransfer measures")

// BenchmarkTransfer measures the commands that move many keys, against one node. Beside the time on
// the clock, it reports the processor time and the peak memory of the command alone.
func BenchmarkTransfer(b *testing.B) {
	for _, size := range []struct {
		name             string
		keys, valueBytes int
	}{
		{"10k-small", 10_000, 100},
		{"1M-small", 1_000_000, 100},
		{"1GiB-large", 1024, 1_000_000},
	} {
		b.Run(size.name, func(b *testing.B) {
			api := startNode(b)
			program := cmp.Or(*transferProgram, filepath.Join(binDir, "hearsay"))
			dir := b.TempDir()
			writeInputs(b, dir, size.keys, size.valueBytes)
			hearsay := func(args string) *exec.Cmd {
				cmd := exec.CommandContext(b.Context(), program, strings.Fields("kv --api "+api+" "+args)...)
				cmd.Dir = dir
				return cmd
			}
			for _, step := range []struct{ name, args string }{
				{"import", "import pairs.json"},
				{"export", "export dump"},
				{"bulk-get", "bulk get keys.json -n pairs"},
				{"bulk-delete", "bulk delete keys.json -n pairs --force"},
				{"bulk-put", "bulk put pairs.json -n pairs"},
			} {
				b.Run(step.name, func(b *testing.B) {
					for b.Loop() {
						measure(b, hearsay(step.args))
						b.StopTimer()
						if err := os.RemoveAll(filepath.Join(dir, "dump")); err != nil {
							b.Fatal(err)
						}
						b.StartTimer()
					}
				})
			}
		})
	}
}

// writeInputs writes pairs.json and keys.json, with values of random letters.
func writeInputs(b *testing.B, dir string, keys, valueBytes int) {
	random := rand.New(rand.NewPCG(1, 1))
	value := make([]byte, valueBytes)
	for name, item := range map[string]func(i int) string{
		"keys.json": func(i int) string { return fmt.Sprintf(`"key:%07d"`, i) },
		"pairs.json": func(i int) string {
			for j := range value {
				value[j] = 'a' + byte(random.IntN(26))
			}
			return fmt.Sprintf(`{"key":"key:%07d","value":"%s"}`, i, value)
		},
	} {
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			b.Fatal(err)
		}
		defer f.Close()
		w := bufio.NewWriter(f)
		separator := "["
		for i := range keys {
			fmt.Fprint(w, separator, item(i))
			separator = ",\n"
		}
		fmt.Fprintln(w, "]")
		if err := w.Flush(); err != nil {
			b.Fatal(err)
		}
	}
}

func measure(b *testing.B, cmd *exec.Cmd) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	state := cmd.ProcessState
	b.ReportMetric((state.UserTime() + state.SystemTime()).Seconds(), "cpu-s")
	b.ReportMetric(float64(state.SysUsage().(*syscall.Rusage).Maxrss)/1024, "peak-MiB")
}
