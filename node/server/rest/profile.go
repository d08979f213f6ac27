package rest

import (
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
	"hearsay/node/server/auth"
)

// profileEndpoints are an extension of hearsay. Workers KV has no profiles.
var profileEndpoints = map[string]endpoint{
	"GET":    {rule: auth.NeedReadOrWrite, serve: request.getProfile},
	"PUT":    {rule: auth.NeedAdmin, serve: request.putProfile},
	"DELETE": {rule: auth.NeedAdmin, serve: request.deleteProfile},
}

const maxProfileBody = 1 << 10 // bytes

type profileBody struct {
	Profile string `json:"profile"`
}

// scope returns the route's namespace ID, or profile.Cluster if the route has no namespace. It
// fails if the namespace does not exist.
func (req request) scope(v *kv.View) (string, error) {
	if req.namespace == "" {
		return profile.Cluster, nil
	}
	return req.checkNamespace(v)
}

func (req request) getProfile() (any, error) {
	scope, err := api.Read(req.w, req.r, req.Backend, req.scope)
	if err != nil {
		return nil, err
	}
	return req.showProfile(scope), nil
}

func (req request) putProfile() (any, error) {
	var body profileBody
	if err := req.readJSON(maxProfileBody, &body, `{"profile": "..."}`); err != nil {
		return nil, err
	}
	p, err := profile.Parse(body.Profile)
	if err != nil {
		return nil, api.Invalid("profile is %q, %v", body.Profile, err)
	}
	return req.writeProfile(func(scope string) node.Write { return profile.Set(scope, p) })
}

func (req request) deleteProfile() (any, error) { return req.writeProfile(profile.Unset) }

func (req request) writeProfile(write func(scope string) node.Write) (any, error) {
	var scope string
	err := req.Write(req.w, req.r, func(v *kv.View) (ws []node.Write, err error) {
		scope, err = req.scope(v)
		return []node.Write{write(scope)}, err
	})
	if err != nil {
		return nil, err
	}
	return req.showProfile(scope), nil
}

func (req request) showProfile(scope string) profileBody {
	req.Backend.Profiles().SetHeader(req.w.Header(), scope)
	return profileBody{Profile: req.Backend.Profiles().Of(scope).String()}
}
