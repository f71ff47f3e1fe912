package names

import (
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestInboxHasTheNamesOfSystems(t *testing.T) {
	n := New("acme", []*adminv1.PactInfo{{Name: "ops"}},
		[]*adminv1.Mapping{{System: "jira-2", Connection: "cloud", Pact: "ops", Scope: map[string]string{"project": "OPS"}}},
		[]*adminv1.ConnectionInfo{{Name: "cloud", Connector: "jira", Title: "Jira"}})
	system := func() *adminv1.InboxSystem {
		return &adminv1.InboxSystem{Name: "jira-2", Connection: "cloud", Title: "unnamed"}
	}
	item := &adminv1.InboxItem{System: system(), Other: &adminv1.InboxSystem{Title: "globex"}}
	record := &adminv1.InboxRecord{Copies: []*adminv1.InboxCopy{{System: system()}}, Waiting: &adminv1.InboxValue{Origin: "jira-2"}}
	n.nameItem(item, record)
	if item.System.Title != "Jira OPS" || item.Other.Title != "globex" || record.Copies[0].System.Title != "Jira OPS" || record.Waiting.Origin != "Jira OPS" {
		t.Errorf("got %v with %v", item, record)
	}
	signIn := &adminv1.InboxItem{Kind: adminv1.InboxItem_KIND_CREDENTIALS, System: system()}
	if n.nameItem(signIn); signIn.System.Title != "Jira" {
		t.Errorf("the sign-in is that of %q, want that of the account", signIn.System.Title)
	}
}
