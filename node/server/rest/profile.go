package rest

import (
	"encoding/json"
	"net/http"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/node/server/api"
)

// These endpoints are ours: the service has no profiles.
var profileEndpoints = map[string]endpoint{
	"GET":    {"", (*handler).getProfile},
	"PUT":    {"", (*handler).putProfile},
	"DELETE": {"", (*handler).deleteProfile},
}

const maxProfileBody = 1 << 10

type profileBody struct {
	Profile string `json:"profile"`
}

// scope returns the route's namespace if it is live, or the cluster for a route without one.
func (rt route) scope(v *kv.View) (string, error) {
	if rt.namespace == "" {
		return profile.Cluster, nil
	}
	return rt.live(v)
}

func (h *handler) getProfile(w http.ResponseWriter, r *http.Request, rt route) error {
	scope, err := api.Read(w, r, h.Backend, rt.scope)
	if err == nil {
		h.answerProfile(w, scope)
	}
	return err
}

func (h *handler) putProfile(w http.ResponseWriter, r *http.Request, rt route) error {
	data, release, err := h.ReadBody(r, maxProfileBody)
	if err != nil {
		return err
	}
	defer release()
	var body profileBody
	if json.Unmarshal(data, &body) != nil {
		return invalid(`the body must be JSON: {"profile": "..."}`)
	}
	p, err := profile.Parse(body.Profile)
	if err != nil {
		return invalid("profile is %q, %v", body.Profile, err)
	}
	return h.writeProfile(w, r, rt, func(scope string) node.Write { return profile.Set(scope, p) })
}

func (h *handler) deleteProfile(w http.ResponseWriter, r *http.Request, rt route) error {
	return h.writeProfile(w, r, rt, profile.Unset)
}

func (h *handler) writeProfile(w http.ResponseWriter, r *http.Request, rt route, write func(scope string) node.Write) error {
	var scope string
	err := h.Write(w, r, func(v *kv.View) (ws []node.Write, err error) {
		scope, err = rt.scope(v)
		return []node.Write{write(scope)}, err
	})
	if err == nil {
		h.answerProfile(w, scope)
	}
	return err
}

func (h *handler) answerProfile(w http.ResponseWriter, scope string) {
	h.Backend.Profiles().SetHeader(w.Header(), scope)
	writeResult(w, profileBody{h.Backend.Profiles().Of(scope).String()}, nil)
}
