package wire_test

// This file repeats the layout of frames, so that the tests do not depend on the code that they
// check.

// These are the sizes of the parts around a frame's body, and the positions in its head.
const (
	prefixLen   = 4
	headLen     = 2
	checksumLen = 4

	versionAt = 0
	kindAt    = 1
)

const (
	hashLen       = 32 // the size of a chunk's hash
	leaseFlagBits = 2  // the flags below the step of a lease message
)

// The remaining constants are the positions of the fields in each array. A timestamp takes two
// fields, one for its wall time and one for its logical part.

// The fields of a log batch.
const (
	batchOrigins = iota
	batchFrom
	batchRows
	batchEntries
	batchKind
	batchStubs
)

// The fields of an origin.
const (
	originNode = iota
	originWall
	originLogical
	originNonce
)

// The fields of a row of a log batch.
const (
	rowEntry = iota
	rowWall
	rowLogical
)

// The fields of an entry.
const (
	entryVersion = iota
	entryNamespace
	entryName
	entryValue
	entryMetadata
	entryExpires
	entryRequest
	entryContext
	entryBookmark
)

// The fields of an entry's version.
const (
	versionOrigin = iota
	versionSeq
	versionWall
	versionLogical
)

// The fields of a causal context.
const (
	contextThroughWall = iota
	contextThroughLogical
	contextMaybeWall
	contextMaybeLogical
	contextVersions
)

// The fields of a version in a causal context.
const (
	knownOrigin = iota
	knownWall
	knownLogical
)

// The fields of a bookmark.
const (
	bookmarkThroughWall = iota
	bookmarkThroughLogical
	bookmarkStableWall
	bookmarkStableLogical
	bookmarkDots
)

// The fields of a dot in a bookmark.
const (
	seenOrigin = iota
	seenSeq
	seenWall
	seenLogical
)

// The fields of a dot in a version vector.
const (
	dotOrigin = iota
	dotSeq
)

// The fields of a status.
const (
	statusVector = iota
	statusFlags
	statusHash
	statusFacts
	statusProgress
	statusTag
	statusVotes
	statusApplied
	statusWall
	statusClosedWall
	statusClosedLogical
)

// The fields of a node's facts.
const (
	factsResolvedWall = iota
	factsResolvedLogical
	factsEpoch
	factsStableWall
	factsStableLogical
	factsNeedsSnapshot
	factsFenced
	factsBatches
	factsLeadEnd
)

// The fields of a progress report.
const (
	reportClosedOffset = iota
	reportClosedLogical
	reportLags
)

// The fields of a lease tag.
const (
	tagNumber = iota
	tagProposer
	tagGrantorEpoch
)

// The fields of the votes for a stable timestamp.
const (
	votesWall = iota
	votesLogical
	votesHave
)

// The fields of a pull.
const (
	pullFrom = iota
	pullHeld
)

// The fields of a mark.
const (
	markSerial = iota
	markBulk
	markPatience
)

// The fields of an echo.
const (
	echoSerial = iota
	echoAt
)

// The fields of a cancel.
const (
	cancelUpload = iota
	cancelSnapshot
	cancelOrigin
)

// The fields of a hello.
const (
	helloCluster = iota
	helloNode
	helloName
	helloRegion
	helloBulk
	helloBoots
	helloNonces
	helloClusterNonce
	helloSeeds
)

// The fields of a comparison.
const (
	compareStep = iota
	compareStableWall
	compareStableLogical
	compareThroughWall
	compareThroughLogical
	comparePrefix
	compareDepth
	compareSums
	compareSettled
	compareEntries
	compareEpoch
)

// The fields of a snapshot request.
const (
	requestNumber = iota
	requestFrom
	requestLimit
)

// The fields of a snapshot page.
const (
	pageNumber = iota
	pageFrom
	pageNext
	pageOrigins
	pageEntries
	pageVector
	pageFacts
	pageTotal
)

// The fields of a key.
const (
	keyNamespace = iota
	keyName
)

// The fields of a truncated log.
const truncatedVector = 0

// The fields of a membership message.
const (
	membershipStep = iota
	membershipNumber
	membershipBallot
	membershipAccepted
	membershipEpoch
	membershipNewcomer
	membershipGrantsExpired
	membershipResolved
	membershipTiebreaker
	membershipRemovals
	membershipHeld
	membershipTimestamp
	membershipSilence
	membershipCluster
)

// The fields of a ballot.
const (
	ballotRound = iota
	ballotNode
)

// The fields of an epoch.
const (
	epochNumber = iota
	epochCluster
	epochMembers
	epochProposer
	epochMinWall
	epochMinLogical
	epochGrantorSets
	epochRemoved
)

// The fields of a member.
const (
	memberNode = iota
	memberRegion
	memberName
	memberSinceWall
	memberSinceLogical
)

// The fields of a set of grantors.
const (
	setRegion = iota
	setGrantors
	setEpoch
	setMinResolved
)

// The fields of a removed member.
const (
	removedNode = iota
	removedRegion
	removedName
	removedEpoch
	removedResolvedWall
	removedResolvedLogical
	removedMaxWall
	removedMaxLogical
	removedOffline
	removedRanges
)

// The fields of a range of writes.
const (
	rangeOrigin = iota
	rangeFrom
	rangeThrough
)

// The fields of a lease message.
const (
	leaseRegion = iota
	leaseStep
	leaseNumber
	leaseProposer
	leaseRound
	leaseGrantorEpoch
	leaseHolders
	leaseUnreachable
	leaseVector
)

// The fields of a fetch.
const fetchPieces = 0

// The fields of a chunk.
const (
	chunkPiece = iota
	chunkData
)

// The fields of an offer.
const offerManifest = 0

// The fields of a piece.
const (
	pieceUpload = iota
	pieceOffset
	pieceSize
	pieceHash
)

// The fields of a manifest.
const (
	manifestUpload = iota
	manifestSize
	manifestChunkBytes
	manifestHashes
)

// The fields of a span of rows.
const (
	spanFrom = iota
	spanThrough
)
