package jira

import (
	"context"
	"unicode/utf16"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// maxLinkText is Jira's limit for the title and the global id of a remote link, in
// UTF-16 code units.
const maxLinkText = 255

// SetLink implements connectors.Linker with a remote link, which Jira shows as plain
// text under "Web links". Jira replaces the link that has the same global id.
func (o *object) SetLink(ctx context.Context, key connectors.Key, link connectors.Link) error {
	id, globalID := string(key), "entente:"+link.ID
	op := "set remote link of issue " + id
	if err := o.checkScope(ctx, id); err != nil {
		return err
	}
	tooLong := func(text string) bool { return len(utf16.Encode([]rune(text))) > maxLinkText }
	if link.URL == "" || tooLong(link.Title()) || tooLong(globalID) {
		return o.NoLink("a remote link needs a URL and a title of at most 255 characters")
	}
	body := map[string]any{"globalId": globalID, "object": map[string]string{"url": link.URL, "title": link.Title()}}
	var saved struct{ ID int64 }
	if err := o.send(ctx, httpx.Post(op, "issue/"+id+"/remotelink", body), &saved); err != nil {
		return err
	}
	if saved.ID == 0 {
		return o.Unconfirmed(op, "the response has no id")
	}
	return nil
}
