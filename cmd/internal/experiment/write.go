package experiment

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"hearsay/node/io/atomicfile"
	"hearsay/node/io/bounded"
	"hearsay/sim/consistency"
	"hearsay/sim/consistency/jsonl"
	"hearsay/sim/report"
	"hearsay/sim/report/plot"
	"hearsay/sim/scenario"
	"hearsay/sim/web"
)

// write replaces the HTML file and the files of the data directory.
//
// It removes all files of the previous report before it writes any. Wherever a full disk or a crash
// stops it, the files that exist are therefore from a single run. PrepareReport recognizes the
// directory by its ResultFile, so that file is the last to go and the first to come.
func (r *Report) write() error {
	out := replacer{}
	for _, path := range previousFiles(r.Path, maxResultFile) {
		if err := out.remove(path); err != nil {
			return err
		}
	}

	shown, err := r.shown.record()
	if err != nil {
		return err
	}
	summary := r.Data.Summary
	if r.Data.Plots, err = plot.All(summary); err != nil {
		return err
	}
	data, err := r.Data.JSON()
	if err != nil {
		return err
	}
	dir := dataDir(r.Path)
	if err := out.write(filepath.Join(dir, ResultFile), atomicfile.Bytes(data)); err != nil {
		return err
	}

	files := map[string][]byte{filepath.Join(dir, SummaryFile): summary.Table(summary.AllMetrics()).CSV()}
	html, htmlErr := web.Report(data)
	if htmlErr == nil {
		files[r.Path] = html
	}
	plan, planErr := shown.plan.Text()
	if planErr == nil {
		files[filepath.Join(dir, PlanFile)] = plan
	}
	r.planTooLarge = len(plan) > scenario.MaxPlanBytes
	for _, table := range r.Data.Tables() {
		files[tablePath(dir, table)] = table.CSV()
	}
	for i, path := range r.PlotFiles() {
		files[path] = []byte(r.Data.Plots[i].SVG)
		files[strings.TrimSuffix(path, ".svg")+".csv"] = []byte(r.Data.Plots[i].CSV)
	}
	err = errors.Join(htmlErr, planErr)
	for path, content := range files {
		err = errors.Join(err, out.write(path, atomicfile.Bytes(content)))
	}

	// The histories come last, because they are the most likely to fill the disk.
	err = errors.Join(err, out.write(filepath.Join(dir, HistoryFile), historyLines(shown.history, r.Arrivals)))
	if shown.application != nil {
		err = errors.Join(err, out.write(filepath.Join(dir, ApplicationFile), historyLines(shown.application, false)))
	}
	return err
}

func tablePath(dir string, t *report.Table) string {
	return filepath.Join(dir, tablePrefix+t.Name+".csv")
}

func historyLines(h *consistency.History, arrivals bool) func(*os.File) error {
	return func(f *os.File) error { return jsonl.Write(f, h, arrivals) }
}

// maxResultFile limits the result of a report that is being replaced, in bytes.
const maxResultFile = 256 << 20

// previousFiles returns the files that an earlier report at path may have written, with its
// ResultFile last. That file names the plots, unless it is longer than limit.
func previousFiles(path string, limit int64) []string {
	dir := dataDir(path)
	paths := []string{path}
	for _, name := range []string{SummaryFile, HistoryFile, ApplicationFile, PlanFile} {
		paths = append(paths, filepath.Join(dir, name))
	}
	for _, table := range new(report.Report).Tables() {
		paths = append(paths, tablePath(dir, table))
	}
	result := filepath.Join(dir, ResultFile)
	var previous struct{ Plots []struct{ Name string } }
	if text, err := bounded.ReadRegular(result, limit); err == nil && json.Unmarshal(text, &previous) == nil {
		for _, p := range previous.Plots {
			name := filepath.Join(dir, filepath.Base(plotPrefix+p.Name+".svg"))
			paths = append(paths, name, strings.TrimSuffix(name, ".svg")+".csv")
		}
	}
	return append(paths, result)
}

// A replacer removes files and later writes them again. It has the permissions of each removed
// file, so that a report which its owner has made private stays private.
type replacer map[string]fs.FileMode

func (r replacer) remove(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	r[path] = info.Mode().Perm()
	return os.Remove(path)
}

func (r replacer) write(path string, fill func(*os.File) error) error {
	return atomicfile.WritePublic(path, func(f *os.File) error {
		info, err := f.Stat()
		if err != nil {
			return err
		}
		if old, removed := r[path]; removed && info.Mode().Perm()&^old != 0 {
			if err := f.Chmod(info.Mode().Perm() & old); err != nil {
				return err
			}
		}
		return fill(f)
	})
}
