package lease

// Holders returns the highest set that this node knows. The caller must not change it.
func (g *Group) Holders() *HolderSet { return &g.hardState.Holders }
