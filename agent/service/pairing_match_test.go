package service

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// indexOfTitles returns records with the numbers PREFIX1, PREFIX2 and so on, and the keys 10001, 10002 and so on.
func indexOfTitles(prefix string, titles ...string) (x pairIndex) {
	for i, title := range titles {
		number := fmt.Sprint(prefix, i+1)
		x.add(&pairable{
			PairedRecord: &adminv1.PairedRecord{Number: number, Url: "https://e.org/browse/" + number, Title: title},
			key:          connectors.Key(fmt.Sprint(10001 + i)), id: crdt.RecordID{byte(i + 1)},
		})
	}
	return x
}

func TestFindMentions(t *testing.T) {
	issues, tickets := indexOfTitles("OPS-", "a", "b"), indexOfTitles("", "a", "b")
	const plain, rich, link = connectors.FieldText, connectors.FieldRichText, "https://e.org/browse/OPS-2"
	for _, c := range []struct {
		in   *pairIndex
		kind connectors.FieldKind
		text value.Value
		want string
	}{
		{&issues, plain, value.Text(" ops-1 "), "ops-1"},
		{&issues, plain, value.Text("10002"), "10002"},
		{&issues, plain, value.Text("OPS-99"), "OPS-99"},
		{&issues, plain, value.Text("[Bug] [OPS-2] Like OPS-1"), "OPS-2"},
		{&issues, plain, value.Text("OPS-1: UTF-8 fails for order #10002"), "OPS-1"},
		{&issues, plain, value.Text(""), ""},
		{&issues, rich, value.Text("Like OPS-1"), ""},
		{&issues, rich, value.Text(`\[OPS-1\] fails`), "OPS-1"},
		{&issues, rich, value.Text("┆Issue is synchronized with this [Jira Task](" + link + ") by [Unito](https://www.unito.io)"), link},
		{&issues, rich, connectors.Formatted(`<a href="`+link+`?x=1">it</a>`, "html"), link + "?x=1"},
		{&issues, rich, value.Text("See " + link + ", or https://e.org/browse/WEB-1."), link},
		{&tickets, plain, value.Text("Error 2 in Zendesk #1"), "#1"},
		{&tickets, connectors.FieldNumber, value.Int(2), "2"},
		{&tickets, connectors.FieldNumber, value.Int(0), ""},
	} {
		if got := strings.Join(c.in.findMentions(c.text, c.kind), " "); got != c.want {
			t.Errorf("%v: got %q, want %q", c.text, got, c.want)
		}
	}
}
