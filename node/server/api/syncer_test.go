package api_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/internal/budget"
	"hearsay/node/testsupport/bubble"
	"hearsay/store"
)

// A slowStaging holds up its writes or its syncs until resume is closed.
type slowStaging struct {
	api.Staging
	slowWrites bool
	resume     chan struct{}
	held       atomic.Int64 // calls that were held up
}

func (s *slowStaging) hold() {
	s.held.Add(1)
	<-s.resume
}

func (s *slowStaging) Stage(u store.Upload, offset int64, data []byte) error {
	if s.slowWrites {
		s.hold()
	}
	return s.Staging.Stage(u, offset, data)
}

func (s *slowStaging) SyncStaged(u store.Upload) error {
	s.hold()
	return s.Staging.SyncStaged(u)
}

var smallestLargeValue = make([]byte, store.MaxInline+1)

func upload(ctx context.Context, u *api.Uploads) error {
	_, err := u.Read(ctx, bytes.NewReader(smallestLargeValue), -1)
	return err
}

// Values beyond the limit wait for their turn, and none is refused.
func TestLargeValuesAreSyncedTogether(t *testing.T) {
	const values = api.MaxSyncs + 1
	for name, write := range map[string]func(context.Context, *api.Uploads) error{
		"single writes": func(ctx context.Context, u *api.Uploads) error {
			errs := make([]error, values)
			var all sync.WaitGroup
			for i := range errs {
				all.Go(func() { errs[i] = upload(ctx, u) })
			}
			all.Wait()
			return errors.Join(errs...)
		},
		"a bulk write": func(ctx context.Context, u *api.Uploads) error {
			_, err := u.StageLarge(ctx, slices.Repeat([]node.Write{{Value: smallestLargeValue}}, values))
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				disk := &slowStaging{Staging: apitest.New(t).Staging(), resume: make(chan struct{})}
				written := make(chan error)
				go func() { written <- write(t.Context(), api.NewUploads(disk)) }()
				synctest.Wait()
				if n := disk.held.Load(); n != api.MaxSyncs {
					t.Errorf("%d syncs run at a time, want %d", n, api.MaxSyncs)
				}
				close(disk.resume)
				if err := <-written; err != nil || disk.held.Load() != values {
					t.Errorf("the writes end with %v after %d syncs, want no error and %d syncs", err, disk.held.Load(), values)
				}
			})
		})
	}
}

func TestUploadStopsWaitingWhenItsClientLeaves(t *testing.T) {
	for name, slowWrites := range map[string]bool{"to be written": true, "to be synced": false} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				b := apitest.New(t)
				disk := &slowStaging{Staging: b.Staging(), slowWrites: slowWrites, resume: make(chan struct{})}
				u := api.NewUploads(disk)
				var patient sync.WaitGroup
				for range api.MaxSyncs {
					patient.Go(func() {
						if err := upload(t.Context(), u); err != nil {
							t.Errorf("the upload of a client that stays: %v", err)
						}
					})
				}
				synctest.Wait()

				ctx, leave := context.WithCancel(t.Context())
				go func() {
					synctest.Wait()
					leave()
				}()
				if err := upload(ctx, u); !errors.Is(err, context.Canceled) {
					t.Errorf("the upload of the client that left: %v, want %v", err, context.Canceled)
				}
				close(disk.resume)
				patient.Wait()
				if n := len(b.Uploads()); n != api.MaxSyncs {
					t.Errorf("%d uploads are staged, want the %d whose clients stayed", n, api.MaxSyncs)
				}
			})
		})
	}
}

// A timedStaging takes the given time for each sync.
type timedStaging struct {
	api.Staging
	syncTime time.Duration
}

func (s timedStaging) SyncStaged(store.Upload) error {
	<-time.After(s.syncTime)
	return nil
}

// inCall runs request as the ports of a node do.
func inCall(b *budget.Budget, request func(context.Context) error) error {
	conn := b.Track(context.Background(), "client")
	defer conn.Release()
	if err := conn.Admit(conn.Context(), budget.Everyone); err != nil {
		return err
	}
	if _, err := conn.Begin(conn.Context()); err != nil {
		return err
	}
	return request(conn.Context())
}

// The node has the smallest budget, and its disk syncs 32 values a second.
func TestUploadsThatPileUpKeepNoReadsOut(t *testing.T) {
	for _, tt := range []struct {
		name               string
		perSecond, seconds int
		wantYields         bool
	}{
		{name: "as many as the disk can take", perSecond: 32, seconds: 10},
		{name: "a burst beyond the calls", perSecond: 64, seconds: 1},
		{name: "three times as many", perSecond: 100, seconds: 10, wantYields: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				b := budget.New(budget.Limits{Conns: 1024, OverdueAfter: 2 * time.Second}, zap.NewNop())
				u := api.NewUploads(timedStaging{Staging: apitest.New(t).Staging(), syncTime: time.Second})
				var yields, refusals atomic.Int64
				send := func(request func(context.Context) error) {
					switch err := inCall(b, request); {
					case errors.Is(err, budget.ErrYielded):
						yields.Add(1)
					case err != nil:
						refusals.Add(1)
					}
				}
				var all sync.WaitGroup
				tick := time.Tick(time.Second / time.Duration(tt.perSecond))
				for range tt.perSecond * tt.seconds {
					<-tick
					all.Go(func() { send(func(ctx context.Context) error { return upload(ctx, u) }) })
					all.Go(func() { send(func(context.Context) error { return nil }) }) // a read
				}
				all.Wait()
				if n := refusals.Load(); n > 0 {
					t.Errorf("%d requests were refused, want none", n)
				}
				if n := yields.Load(); (n > 0) != tt.wantYields {
					t.Errorf("%d uploads yielded, want any: %v", n, tt.wantYields)
				}
			})
		})
	}
}
