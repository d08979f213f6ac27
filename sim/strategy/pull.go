package strategy

// The strategy pull pushes nothing, and so shows the repair that runs underneath every strategy:
// other regions learn of a write from statuses, and then pull it. This is anti-entropy by pulling
// in Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987, section
// 1.3, but between fixed neighbors.
func init() {
	Register("pull", func(*Node) Strategy { return Silent{} })
}
