// Package suite uses a project's tests to find the harm that stale reads do to its Worker.
//
// A [Search] runs the project's test command several times. In the first run, the control run, KV
// is strongly consistent. Each later run picks one request of each test and makes its writes lag,
// which means that other requests do not see them yet. A request that has missed a write is
// compared with its twin, which is the same request in the control run, and the [Report] groups the
// results by their [Cause].
//
// # An example
//
// A test sends POST /register twice with the same name, and expects 200 and then 409. The handler
// gets the key "user:ann", and puts it if it is missing. The control run shows that the second
// request reads what the first one has written, so the search lags the first. The second request
// now misses the key, puts it again and responds with 200, whereas its twin has written nothing and
// responded with 409. The report says that POST /register replaces a key that it takes for missing.
//
// # Terms
//
//   - A writer is a request that writes to KV, and its readers are the requests that could miss
//     those writes.
//   - A trial is one experiment: the writes of one writer lag under one profile. A run makes
//     several trials at once.
//   - A trial reaches a test if the writer or one of its readers belongs to that test. It spares
//     the readers that are allowed to see the writes despite the lag.
//   - A place is the region or the Durable Object in which a request runs. A site is a position in
//     the Worker's code.
//   - A trace lists the steps of one request. A step is a KV call or an effect, which is a call to
//     another service, such as D1.
//   - A symptom is a way in which a request goes wrong after a stale read, such as a lost update.
//     Each symptom belongs to one kind of [Harm].
//   - A finding is one symptom of one request. A cause groups the findings with the same harm and
//     the same kind of key.
//   - An [Acceptance] is an entry of the project's accept file. Findings that match it do not fail
//     the search.
//
// # Reading order
//
//  1. search.go has the loop over the runs, and run.go and server.go execute one run.
//  2. store.go decides what a read sees while a write lags, and backend.go serves KV calls from
//     that store.
//  3. schedule.go chooses the trials of each run.
//  4. trace.go records what each request does and finds its twin. order.go makes the records
//     independent of timing.
//  5. harm.go compares a request with its twin, and returns findings.
//  6. cause.go groups the findings, with the help of glob.go and accept.go. rewrite.go lists risky
//     code that no test exercises.
//  7. report.go defines the result, which text.go and ci.go format.
//
// ../DESIGN.md gives the reasons for this design.
package suite
