package inboxtext

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newItem(code string, records uint32) *adminv1.InboxItem {
	return &adminv1.InboxItem{
		Kind: adminv1.InboxItem_KIND_CHANGE, Severity: adminv1.InboxItem_SEVERITY_ACT, Code: code, Noun: "issue", Records: records, Changes: records,
		System: &adminv1.InboxSystem{Name: "redmine", Title: "Redmine"}, Other: &adminv1.InboxSystem{Name: "gitea", Title: "Gitea"},
		Field: &adminv1.InboxField{Name: "status", Label: "status", Type: "enum"}, Pacts: []string{"bugs"}, Message: "raw message",
	}
}

// holdCodes returns the codes that the core and the rules declare for holds, and those with which the hub refuses an edit.
func holdCodes(t *testing.T) (all []string) {
	for _, kind := range model.BrakeKinds() {
		all = append(all, kind.Code())
	}
	literal := regexp.MustCompile(`"([a-z_]+\.[a-z_]+)"`)
	for _, pattern := range []string{"core/model/hold*.go", "core/waits/*.go", "binding/mapping/*.go"} {
		files, _ := filepath.Glob("../../" + pattern)
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range literal.FindAllStringSubmatch(string(source), -1) {
				if !strings.HasSuffix(file, "_test.go") && !strings.HasPrefix(m[1], "binding.") {
					all = append(all, m[1])
				}
			}
		}
	}
	if len(all) < 70 {
		t.Fatalf("found only %d codes", len(all))
	}
	return append(all, pact.ReasonWriter, pact.ReasonDelete, pact.ReasonValue, pact.ReasonField)
}

func TestEveryHoldHasWords(t *testing.T) {
	for _, code := range holdCodes(t) {
		for _, outgoing := range []bool{false, true} {
			item := newItem(code, 1)
			item.Outgoing = outgoing
			if _, known := lineFor(item); !known {
				t.Errorf("add %s to words.txt", code)
			}
			if text := Of(item); text.Headline == "" || text.Effect == "" {
				t.Errorf("%s: %+v", code, text)
			}
		}
	}
}

func TestWordsFollowTheRules(t *testing.T) {
	banned := regexp.MustCompile(`(?i)\b(pact|binding|hold|held|brake|site|agent|hub|op)s?\b|[{}|]|raw message|\w\.\w|  `)
	check := func(source string, texts ...string) {
		for _, text := range texts {
			if found := banned.FindString(text); found != "" || text != Capitalize(text) {
				t.Errorf("%s: %q has %q, or begins in lower case", source, text, found)
			}
		}
	}
	for key, l := range lines() {
		for _, records := range []uint32{1, 3200} {
			code, _, _ := strings.Cut(key, "/")
			item := newItem(code, records)
			check(key, fill(l.headline, item), fill(l.effect, item), fill(l.advice, item))
			for number := range adminv1.InboxAction_name {
				action := adminv1.InboxAction(number)
				if action == 0 || (action == admin.Approve || action == admin.Reject) && !strings.HasPrefix(code, model.BrakePrefix) {
					continue
				}
				label := LabelOf(item, &adminv1.InboxRecord{Rival: "WEB-1"}, action)
				if check(key, label.Text, label.Warning, label.Done); label.Text == "" || label.Done == "" {
					t.Errorf("%s has no label for %v", key, action)
				}
			}
		}
	}
}

func TestWords(t *testing.T) {
	closed := newItem("system.invalid", 1)
	closed.Values, closed.Reason = []*adminv1.InboxValue{{Text: "closed", Missing: "Closed"}}, "not an option"
	lowest := newItem("value.unmapped", 14)
	lowest.Outgoing, lowest.Values = true, []*adminv1.InboxValue{{Text: "{count} Lowest"}}
	comment := newItem("system.invalid", 1)
	comment.Field = &adminv1.InboxField{Type: string(pact.TypeComments)}
	token := newItem(admin.CodeAuthFailed, 0)
	token.Kind, token.Severity = adminv1.InboxItem_KIND_CREDENTIALS, adminv1.InboxItem_SEVERITY_STOPPED
	for want, item := range map[string]*adminv1.InboxItem{
		"Redmine no longer has the status “Closed” / 1 issue is waiting.":                 closed,
		"Redmine rejected a change of the status / 1 issue is waiting.":                   WithoutValues(closed),
		"No status in Gitea is paired with “{count} Lowest” / 14 issues are waiting.":     lowest,
		"No status in Gitea is paired with a value from Redmine / 14 issues are waiting.": WithoutValues(lowest),
		"Redmine rejected a comment / 1 issue is waiting.":                                comment,
		"Redmine no longer accepts Entente’s sign-in / This sync has stopped.":            token,
		"An issue was deleted in Gitea / Redmine still has it.":                           newItem("record.deleted_elsewhere", 1),
	} {
		if text := Of(item); text.Headline+" / "+text.Effect != want {
			t.Errorf("got %+v, want %s", text, want)
		}
	}
	if got := LabelOf(lowest, nil, admin.Pair).Text; got != "Save and retry 14 issues" {
		t.Errorf("label = %q", got)
	}
	loss := newItem(model.BrakeDeleteOut.Code(), 40)
	loss.Noun, loss.Statement, loss.SentDeletes = "row", true, 3
	for _, got := range []string{Of(loss).Effect, LabelOf(loss, nil, admin.Reject).Warning} {
		if !strings.Contains(got, " 3 rows ") {
			t.Errorf("%q does not count the rows whose deletes were sent", got)
		}
	}
	file := &adminv1.InboxRecord{Field: &adminv1.InboxField{Type: string(pact.TypeAttachments)}, Waiting: &adminv1.InboxValue{Text: "trace.har", Bytes: 48e6}}
	if got := Waiting(file); got != "trace.har (48 MB)" {
		t.Errorf("file = %q", got)
	}
}

func TestStepsOfAPartnership(t *testing.T) {
	at := timestamppb.New(time.Date(2027, time.January, 10, 9, 0, 0, 0, time.UTC))
	for want, p := range map[string]*adminv1.Problem{
		"Waiting for Globex to join / It was invited on 10 January, and gets nothing until it accepts.": {Code: admin.CodeInvited, Step: &adminv1.PartnerStep{At: at}},
		"Globex proposes a change / The sync keeps running until you answer.":                           {Code: admin.CodeProposal, Step: &adminv1.PartnerStep{}},
		"Globex rejected your change / The sync stays as it is.":                                        {Code: "ledger.rejected", Step: &adminv1.PartnerStep{}},
		"Globex rejected the field Due date / The sync stays as it is. Reason: “not {now}”": {
			Code: "ledger.rejected", Step: &adminv1.PartnerStep{Fields: []string{"due_date"}, Reason: "not {now}"},
		},
		"Globex ended this sync on 10 January / The records stay in your systems. Reason: “over”": {
			Code: admin.CodeMemberGone, Step: &adminv1.PartnerStep{At: at, Reason: "over", Ends: true},
		},
	} {
		p.Step.Site = "Globex"
		if text := OfProblem(p); text.Headline+" / "+text.Effect != want {
			t.Errorf("got %+v, want %s", text, want)
		}
	}
}
