package webrun

import (
	"io"
	"maps"
	"net/http"
	"slices"

	"hearsay/sim/examples"
)

// A catalogue is what the page offers.
type catalogue struct {
	Examples []examples.Example `json:"examples"`
	Logs     []string           `json:"logs"` // the names of the files that scenarios may replay
	// WhyNoCluster says why Examples has no scenario for this cluster, and is empty if it has one.
	WhyNoCluster string `json:"whyNoCluster,omitempty"`
}

// The topic of the scenarios that are not examples.
const ownTopic = "Your own question"

// newCatalogue returns the part of the catalogue that does not depend on the cluster.
func newCatalogue(template string) catalogue {
	own := examples.Example{
		Name:     "my-scenario",
		Topic:    ownTopic,
		Question: "One of three regions is cut off. The comments of this scenario explain each section, so begin your own with it.",
		Text:     template,
	}
	return catalogue{Examples: append([]examples.Example{own}, examples.All()...), Logs: slices.Sorted(maps.Keys(examples.Logs()))}
}

func serveLog(w http.ResponseWriter, r *http.Request) {
	text, ok := examples.Logs()[r.PathValue("name")]
	if !ok {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	_, _ = io.WriteString(w, text) // it fails only if the client has left
}

func (s *Server) serveCatalogue(w http.ResponseWriter, r *http.Request) {
	c := s.catalogue()
	if own, err := scenarioFor(r.Context(), gatewayAt(r)); err != nil {
		c.WhyNoCluster = err.Error()
	} else {
		c.Examples = slices.Concat([]examples.Example{own}, c.Examples)
	}
	writeJSON(w, c)
}
