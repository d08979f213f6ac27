// Package report extracts the data for a report from the runs of a scenario.
//
// Report.Analyze extracts the data of a run, Report.Add collects it, and Report.Summarize combines
// all runs into a Summary, which answers the scenario's question. The summary is what the terminal
// shows, and it leads the Markdown and the HTML report. The HTML report is a view of the JSON:
// web.Report embeds it in the report entry point of the web app, whose source is in
// sim/web/src/report.
//
// The package reads only the history of client operations and the summary of a run, never the
// simulator's steps, so it also works for runs on real nodes.
//
// All times are in seconds since the start of the workload, and every fraction comes with its
// denominator. A report keeps up to 1000 runs, and has charts only for the first few, so that the
// HTML file stays below 2 MB.
//
// Tables and plots have the same source. To show a new number, add a metric to package scenario,
// and list it in Run.Overview or Run.Curves there if every report should have it.
package report
