// Package latency is the table of twelve AWS regions and the round trips between them. Both the
// simulator and the network emulation for real nodes take their delays from it.
//
// The values are the medians that cloudping.co measured over the year to 2025-05-29
// (percentile=p_50&timeframe=1Y). They were taken from a copy of its API response in
// oaustegard/oaustegard.github.io, web-utilities/aws-ping-p50-1y.json at 22f8adc (Apache-2.0).
// According to its README, the code of cloudping.co (mda590/cloudping.co) is under the MIT license.
//
// # Accuracy
//
//   - cloudping.co times a DNS lookup and a TCP connect from a Lambda function to DynamoDB in the
//     other region, which takes 1.5 to 2 ms longer than a ping. Nothing is subtracted, because a
//     network that is slightly too slow errs on the safe side.
//   - The year includes long detours, probably after the cable cuts of 2024. For example, Cape Town
//     to Mumbai takes 271 ms, compared with 157 ms in 2022.
//   - A quarter of all pairs have a faster path through a third region. That reflects real routing.
package latency

import "time"

// RTT returns the median round trip from one region to another. The two directions differ slightly.
// It reports false if a region is unknown or if both are the same.
func RTT(from, to string) (time.Duration, bool) {
	i, j := indexOf(from), indexOf(to)
	if i < 0 || j < 0 || i == j {
		return 0, false
	}
	return time.Duration(microseconds[i][j]) * time.Microsecond, true
}

// microseconds has a row for each source and a column for each destination, in the order of
// Regions.
var microseconds = [12][12]int32{
	{0, 69560, 149380, 115210, 192260, 64270, 93070, 199700, 228100, 16440, 161410, 219110},
	{69640, 0, 200990, 178060, 125920, 118440, 27290, 255680, 160510, 69140, 97760, 181960},
	{149150, 201080, 0, 257370, 134190, 98460, 227630, 107410, 358260, 144720, 173220, 70470},
	{115390, 178420, 258050, 0, 301690, 175050, 204860, 312240, 339440, 125780, 273180, 327400},
	{189710, 125470, 133310, 301150, 0, 221490, 128810, 154340, 272870, 191360, 38000, 63370},
	{63970, 118220, 98050, 174430, 221690, 0, 142600, 140920, 275150, 60510, 213310, 160210},
	{92610, 26860, 227080, 203950, 129130, 142330, 0, 251510, 156080, 92670, 85840, 160590},
	{199700, 255600, 106330, 311920, 154500, 141020, 251760, 0, 409260, 198170, 188430, 94750},
	{225760, 158150, 356360, 337080, 270650, 273170, 154470, 409160, 0, 222920, 245980, 315760},
	{16190, 69100, 145710, 125230, 192750, 60730, 93060, 198180, 225230, 0, 162430, 214390},
	{161470, 98000, 176400, 272850, 38830, 221570, 86750, 188800, 251850, 162560, 0, 98740},
	{218610, 182510, 70730, 327400, 63830, 160890, 161260, 94730, 318500, 214850, 97510, 0},
}
