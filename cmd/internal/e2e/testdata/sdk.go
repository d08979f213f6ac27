// This program makes every KV call of cloudflare-go. It panics at the first wrong answer.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/cloudflare/cloudflare-go/v7/kv"
	"github.com/cloudflare/cloudflare-go/v7/option"
	"github.com/cloudflare/cloudflare-go/v7/shared"
)

// fieldLike returns a constructor for request fields of the same type as field. It replaces
// cloudflare.F, because importing that package would compile the clients of all Cloudflare
// products.
func fieldLike[F any](field F) func(any) F {
	return func(value any) F {
		f := reflect.ValueOf(&field).Elem()
		f.FieldByName("Value").Set(reflect.ValueOf(value))
		f.FieldByName("Present").SetBool(true)
		return field
	}
}

var (
	text     = fieldLike(kv.NamespaceNewParams{}.Title)
	texts    = fieldLike(kv.NamespaceBulkGetParams{}.Keys)
	number   = fieldLike(kv.NamespaceListParams{}.Page)
	value    = fieldLike(kv.NamespaceValueUpdateParams{}.Value)
	metadata = fieldLike(kv.NamespaceValueUpdateParams{}.Metadata)

	ctx     = context.Background()
	account = text("local")
	client  = kv.NewNamespaceService(
		option.WithBaseURL(os.Getenv("CLOUDFLARE_BASE_URL")), option.WithAPIToken("x"), option.WithMaxRetries(0))
)

func main() {
	id := must(client.New(ctx, kv.NamespaceNewParams{AccountID: account, Title: text("go")})).ID
	must(client.Update(ctx, id, kv.NamespaceUpdateParams{AccountID: account, Title: text("go sdk")}))
	equal(must(client.Get(ctx, id, kv.NamespaceGetParams{AccountID: account})).Title, "go sdk")
	namespaces := all(client.ListAutoPaging(ctx, kv.NamespaceListParams{AccountID: account, PerPage: number(100.0)}))
	equal(slices.ContainsFunc(namespaces, func(ns kv.Namespace) bool { return ns.ID == id }), true)
	single(id)
	bulk(id)
	must(client.Delete(ctx, id, kv.NamespaceDeleteParams{AccountID: account}))
	_, err := client.Get(ctx, id, kv.NamespaceGetParams{AccountID: account})
	equal(strings.Contains(fmt.Sprint(err), `"code":10013`), true)
}

func single(id string) {
	const key, bytes = "a/b é", "\x00\xff\r\n"
	must(client.Values.Update(ctx, id, key, kv.NamespaceValueUpdateParams{
		AccountID: account, Value: value(shared.UnionString(bytes)), Metadata: metadata(`{"n":1}`), Expiration: number(2147483647.0),
	}))
	resp := must(client.Values.Get(ctx, id, key, kv.NamespaceValueGetParams{AccountID: account}))
	equal(string(must(io.ReadAll(resp.Body))), bytes)
	equal(resp.Header.Get("Expiration"), "2147483647")
	equal(fmt.Sprint(*must(client.Metadata.Get(ctx, id, key, kv.NamespaceMetadataGetParams{AccountID: account}))), "map[n:1]")
	must(client.Values.Delete(ctx, id, key, kv.NamespaceValueDeleteParams{AccountID: account}))
	_, err := client.Values.Get(ctx, id, key, kv.NamespaceValueGetParams{AccountID: account})
	equal(strings.Contains(fmt.Sprint(err), `"code":10009`), true)
}

func bulk(id string) {
	var names []string
	var pairs []kv.NamespaceBulkUpdateParamsBody
	for i := range 25 {
		names = append(names, fmt.Sprint("k", i))
		pairs = append(pairs, kv.NamespaceBulkUpdateParamsBody{Key: text(names[i]), Value: text("v")})
	}
	count := func() int {
		return len(all(client.Keys.ListAutoPaging(ctx, id, kv.NamespaceKeyListParams{AccountID: account, Limit: number(10.0)})))
	}
	equal(must(client.BulkUpdate(ctx, id, kv.NamespaceBulkUpdateParams{AccountID: account, Body: pairs})).SuccessfulKeyCount, 25)
	must(client.Keys.BulkUpdate(ctx, id, kv.NamespaceKeyBulkUpdateParams{
		AccountID: account, Body: []kv.NamespaceKeyBulkUpdateParamsBody{{Key: text("one"), Value: text("1")}},
	}))
	equal(count(), 26)
	keys := texts([]string{"k0", "one"})
	const want = "map[k0:v one:1]"
	equal(fmt.Sprint(must(client.BulkGet(ctx, id, kv.NamespaceBulkGetParams{AccountID: account, Keys: keys})).Values), want)
	equal(fmt.Sprint(must(client.Keys.BulkGet(ctx, id, kv.NamespaceKeyBulkGetParams{AccountID: account, Keys: keys})).Values), want)
	must(client.BulkDelete(ctx, id, kv.NamespaceBulkDeleteParams{AccountID: account, Body: names}))
	must(client.Keys.BulkDelete(ctx, id, kv.NamespaceKeyBulkDeleteParams{AccountID: account, Body: []string{"one"}}))
	equal(count(), 0)
}

type pager[T any] interface {
	Next() bool
	Current() T
	Err() error
}

func all[T any](p pager[T]) (items []T) {
	for p.Next() {
		items = append(items, p.Current())
	}
	return must(items, p.Err())
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func equal[T comparable](got, want T) {
	if got != want {
		panic(fmt.Sprintf("got %#v, want %#v", got, want))
	}
}
