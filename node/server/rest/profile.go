package rest

import (
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/node/server/api"
)

// These endpoints are ours: the service has no profiles.
var profileEndpoints = map[string]endpoint{
	"GET":    {"", request.getProfile},
	"PUT":    {"", request.putProfile},
	"DELETE": {"", request.deleteProfile},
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

func (c request) getProfile() (any, error) {
	scope, err := api.Read(c.w, c.r, c.Backend, c.scope)
	if err != nil {
		return nil, err
	}
	return c.showProfile(scope), nil
}

func (c request) putProfile() (any, error) {
	var body profileBody
	if err := c.readJSON(maxProfileBody, &body, `{"profile": "..."}`); err != nil {
		return nil, err
	}
	p, err := profile.Parse(body.Profile)
	if err != nil {
		return nil, api.Invalid("profile is %q, %v", body.Profile, err)
	}
	return c.writeProfile(func(scope string) node.Write { return profile.Set(scope, p) })
}

func (c request) deleteProfile() (any, error) { return c.writeProfile(profile.Unset) }

func (c request) writeProfile(write func(scope string) node.Write) (any, error) {
	var scope string
	err := c.Write(c.w, c.r, func(v *kv.View) (ws []node.Write, err error) {
		scope, err = c.scope(v)
		return []node.Write{write(scope)}, err
	})
	if err != nil {
		return nil, err
	}
	return c.showProfile(scope), nil
}

func (c request) showProfile(scope string) profileBody {
	c.Backend.Profiles().SetHeader(c.w.Header(), scope)
	return profileBody{c.Backend.Profiles().Of(scope).String()}
}
