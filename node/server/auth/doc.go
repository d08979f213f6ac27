// Package auth decides who may use the HTTP ports of a node.
//
// A client proves who it is with a secret in the header "Authorization: Bearer". The node knows
// only the SHA-256 hashes of the secrets, from a token file that it reloads when the file changes.
// Tokens are not kept in the replicated store, where restoring a backup could revive a revoked one.
//
// A request passes up to three checks:
//
//  1. The [Guard] of the port finds the request's [Token]. Without one, the response is the same
//     for every method and path, and no handler runs.
//  2. The router calls [Authorize] with the [Rule] of the route. Each router takes a route and its
//     rule together, so that no route can lack a rule.
//  3. A handler that works on a namespace resolves the namespace and then asks [Token.Covers]. It
//     uses the same view for the check and for the work, so a concurrent rename cannot come between
//     them.
//
// A node without a token file has no Guard. Its requests carry a nil *Token, which is allowed
// everything.
//
// A plain hash is enough, where a password would need a slow and salted one, because a secret has
// 130 random bits and cannot be guessed. For the same reason, failed attempts are not rate limited.
// Tokens are looked up by hash, so the time that a lookup takes says nothing useful about any
// secret.
package auth
