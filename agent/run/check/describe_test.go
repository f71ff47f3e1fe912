package check

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/phrase"
)

func TestFailedCheckIsInPlainWords(t *testing.T) {
	denied := &connectors.Error{Class: connectors.ClassDenied, System: "jira-2", Op: "list versions", Status: 403, Message: "Browse Projects is missing"}
	r := newReport("jira-2", "")
	r.addError(denied)
	if p := r.results[0]; phrase.Text(p.Phrase) != "the account lacks a permission: Browse Projects is missing" || p.Message != denied.Error() {
		t.Errorf("got %v", p)
	}
	if wrapped := fmt.Errorf("table orders: %w", denied); describeError(wrapped) != wrapped.Error() {
		t.Errorf("the table is lost: %s", describeError(wrapped))
	}
}
