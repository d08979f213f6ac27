package experiment

import (
	"encoding/json"
	"errors"
	"fmt"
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

// write replaces the HTML file and the files of the data directory. If it cannot write one of them,
// the previous report stays whole, for its plan may be the input of this run.
func (r *Report) write() error {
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
	html, err := web.Report(data)
	if err != nil {
		return err
	}
	plan, err := shown.plan.Text()
	if err != nil {
		return err
	}

	var out draft
	defer out.discard()
	dir := dataDir(r.Path)
	// PrepareReport recognizes the directory by this file, so it is the last to go and the first to
	// come.
	out.add(filepath.Join(dir, ResultFile), atomicfile.Bytes(data))
	out.add(filepath.Join(dir, PlanFile), atomicfile.Bytes(plan))
	out.add(filepath.Join(dir, SummaryFile), atomicfile.Bytes(summary.Table(summary.AllMetrics()).CSV()))
	for _, table := range r.Data.Tables() {
		out.add(tablePath(dir, table), atomicfile.Bytes(table.CSV()))
	}
	for i, path := range r.PlotFiles() {
		out.add(path, atomicfile.Bytes([]byte(r.Data.Plots[i].SVG)))
		out.add(strings.TrimSuffix(path, ".svg")+".csv", atomicfile.Bytes([]byte(r.Data.Plots[i].CSV)))
	}
	out.add(filepath.Join(dir, HistoryFile), historyLines(shown.history, r.Arrivals))
	if shown.application != nil {
		out.add(filepath.Join(dir, ApplicationFile), historyLines(shown.application, false))
	}
	out.add(r.Path, atomicfile.Bytes(html))
	if err := out.replace(previousFiles(r.Path, maxResultFile)); err != nil {
		return err
	}
	r.planTooLarge = len(plan) > scenario.MaxPlanBytes
	return errors.Join(atomicfile.Sync(dir), atomicfile.Sync(filepath.Dir(r.Path)))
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

// A draft has the files of a new report under temporary names, each beside its final one.
type draft struct {
	files []atomicfile.Draft
	err   error // of the first file that could not be written
}

// add writes the file that will be at path.
func (d *draft) add(path string, fill func(*os.File) error) {
	if d.err != nil {
		return
	}
	f, err := atomicfile.DraftPublic(path, fill)
	if err != nil {
		d.err = fmt.Errorf("%s: %w", path, err)
		return
	}
	d.files = append(d.files, f)
}

// replace removes the previous files, and then gives the new ones their names. Even after a crash,
// the files with those names are therefore from a single run. If the draft is incomplete, replace
// changes nothing.
func (d *draft) replace(previous []string) error {
	if d.err != nil {
		return d.err
	}
	for _, path := range previous {
		if info, err := os.Lstat(path); err == nil && info.IsDir() {
			return fmt.Errorf("%s is a directory; remove it", path)
		}
	}
	for _, path := range previous {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for _, f := range d.files {
		if err := f.Commit(); err != nil {
			return err
		}
	}
	return nil
}

// discard removes the files that still have their temporary names.
func (d *draft) discard() {
	for _, f := range d.files {
		_ = f.Discard() // it is gone if replace has succeeded
	}
}
