package report

// A Diagram is the content of the space-time diagram that explains a failure. Times are in seconds
// since the start of the workload, and nodes are referred to by their index in Nodes.
type Diagram struct {
	Nodes    []string         `json:"nodes"`
	Messages []DiagramMessage `json:"messages,omitempty"` // those that carried the missing write
	Holds    []DiagramPeriod  `json:"holds,omitempty"`    // when each node had that write
	Faults   []DiagramPeriod  `json:"faults,omitempty"`
	Notes    []DiagramNote    `json:"notes"`
}

// A DiagramMessage is a message between two nodes of a Diagram. Arrives equals Sent if it is lost.
type DiagramMessage struct {
	From    int     `json:"from"`
	To      int     `json:"to"`
	Sent    float64 `json:"sent"`
	Arrives float64 `json:"arrives"`
	Lost    bool    `json:"lost,omitempty"`
	Chunk   bool    `json:"chunk,omitempty"` // it carries a part of a large value
}

// A DiagramPeriod is a period on the lane of a node. From is nil if the period begins before the
// diagram does, and Until is nil if it outlasts the diagram.
type DiagramPeriod struct {
	Node  int      `json:"node"`
	From  *float64 `json:"from,omitempty"`
	Until *float64 `json:"until,omitempty"`
	Label string   `json:"label,omitempty"`
}

// A DiagramNote is one step in the story of a failure.
type DiagramNote struct {
	At   float64 `json:"at"`
	Node int     `json:"node"` // -1 if the note is not about one node
	// Kind is "wrote" for the missing write, "observed" for an operation that depends on it,
	// "wrong" for the failure itself, and empty otherwise.
	Kind string `json:"kind,omitempty"`
	// Client is the client that the note is about, if any. Text then continues the sentence.
	Client string `json:"client,omitempty"`
	Text   string `json:"text"`
}
