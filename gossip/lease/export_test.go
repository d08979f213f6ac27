package lease

// Holders returns the holder set with the highest ID that this node knows. The caller must not
// change it.
func (g *Group) Holders() *HolderSet { return &g.hardState.Holders }
