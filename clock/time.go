package clock

import (
	"math"
	"time"
)

// A Time is a value of the cluster time, from which timestamps come. It counts nanoseconds, never
// goes back, and normally equals the time of day in nanoseconds since the Unix epoch.
//
// It need not be a date, however. After a clock was ahead, the cluster time leads the time of day,
// and runs at half speed until that has caught up. The two therefore have different types, and a
// Lead translates between them.
type Time int64

// Add returns t+d, or the greatest Time if that would overflow.
func (t Time) Add(d time.Duration) Time {
	if d > 0 && t > math.MaxInt64-Time(d) {
		return math.MaxInt64
	}
	return t + Time(d)
}

// Sub returns t-u. During a lead, twice as much time passes between the two.
func (t Time) Sub(u Time) time.Duration { return time.Duration(t - u) }

// TimeOf returns the cluster time that equals the time of day wall. A time before 1970 counts as
// 1970, because timestamps are never negative.
func TimeOf(wall int64) Time { return Time(max(wall, 0)) }

// Slowdown is how much slower than the time of day the cluster time runs while it leads.
const Slowdown = 2

// LeadEnd returns the time of day at which a lead ends, if the cluster time is t at the time of day
// wall. A lead of an hour ends after two. Without a lead, the result is wall.
func LeadEnd(t Time, wall int64) int64 {
	lead := max(0, t.Sub(TimeOf(wall)))
	return int64(TimeOf(wall).Add(lead).Add(lead))
}

// TimeDuring is the inverse of LeadEnd. It returns the cluster time at the time of day wall, during
// or after a lead that ends at end.
func TimeDuring(end, wall int64) Time {
	return TimeOf(wall).Add(max(0, TimeOf(end).Sub(TimeOf(wall))) / Slowdown)
}

// A Lead is the latest period in which the cluster time was ahead of the time of day. Its bounds
// are times of day, in nanoseconds since the Unix epoch. The zero value says that there has been
// none.
//
// Suppose that a clock is an hour ahead at 12:00, and is corrected at once. The lead then lasts
// from 12:00 to 14:00, and the timestamp 13:30 is issued at 13:00.
type Lead struct {
	From int64 // when this node learned of it; it may have begun earlier elsewhere
	End  int64
}

// Earliest returns the earliest time of day at which the cluster time can have reached t. That is
// much too early for a timestamp from before the lead.
func (l Lead) Earliest(t Time) int64 { return int64(t) - max(0, l.End-int64(t)) }

// Date returns the time of day at which the cluster time has most likely reached t. It is for
// displays, and no guarantee may depend on it.
func (l Lead) Date(t Time) int64 { return max(l.Earliest(t), min(int64(t), l.From)) }
