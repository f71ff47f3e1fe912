package names

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// namesOf returns the names for connections that are written as "ID CONNECTOR URL", and systems that are written as
// "SYNC ID CONNECTION TEMPLATE TYPE KEY=VALUE". The sync "partner" has globex as a member.
func namesOf(connections []string, systems ...string) *Names {
	titles := map[string]string{
		"jira": "Jira", "zendesk": "Zendesk", "gitea": "Gitea", "slack": "Slack", "mysql": "MySQL and MariaDB", "sqlite": "SQLite", "rest": "Any JSON API",
	}
	infos := lists.Map(connections, func(line string) *adminv1.ConnectionInfo {
		f := strings.Fields(line)
		return &adminv1.ConnectionInfo{
			Name: f[0], Connector: f[1], Title: titles[f[1]], Generic: f[1] == "rest",
			Settings: map[string]string{"url": f[2]}, ScopeTitles: map[string]string{"C0000TICKETS": "#support"},
		}
	})
	var pacts []*adminv1.PactInfo
	var mappings []*adminv1.Mapping
	for _, line := range systems {
		f := strings.Fields(line)
		key, value, _ := strings.Cut(f[5], "=")
		mappings = append(mappings, &adminv1.Mapping{
			Pact: f[0], System: f[1], File: f[1], Connection: f[2], Template: f[3], RecordType: f[4], Scope: map[string]string{key: value},
		})
		if !lists.ContainsBy(pacts, (*adminv1.PactInfo).GetName, f[0]) {
			pacts = append(pacts, &adminv1.PactInfo{Name: f[0], Active: &adminv1.PactVersion{Members: []string{"acme"}}})
			if f[0] == "partner" {
				pacts[len(pacts)-1].Active.Members = []string{"acme", "globex"}
			}
		}
	}
	return New("acme", pacts, mappings, infos)
}

var usual = []string{
	"jira jira https://acme.atlassian.net", "zendesk zendesk https://acme.zendesk.com", "gitea gitea https://git.example", "slack slack https://slack.com",
}

func TestTitlesOfSyncs(t *testing.T) {
	twoJiras := []string{"jira jira https://a.atlassian.net", "jira-2 jira https://b.atlassian.net"}
	for _, c := range []struct {
		connections, systems []string
		want                 string
	}{
		{usual, []string{"s jira jira escalate-to ticket project=OPS", "s zendesk zendesk escalate-from ticket ="}, "Zendesk → Jira OPS"},
		{usual, []string{"gitea-jira jira jira mirror ticket project=OPS", "gitea-jira gitea-2 gitea mirror ticket repository=acme/lib"}, "Gitea acme/lib ⇄ Jira OPS"},
		{usual, []string{"partner jira jira escalate-to ticket project=OPS"}, "globex → Jira OPS"},
		{usual, []string{"partner jira jira mirror ticket project=OPS"}, "Jira OPS ⇄ globex"},
		{usual, []string{"s a slack copy-to ticket channel=C0000TICKETS", "s b zendesk copy-from ticket ="}, "Zendesk → Slack #support"},
		{usual, []string{"s a slack copy-to contact channel=C0000TICKETS", "s b slack copy-to company channel=C0000TICKETS", "s c zendesk copy-from contact ="}, "Zendesk → Slack #support"},
		{usual, []string{"s a slack copy-to ticket channel=C0000UNKNOWN", "s b zendesk copy-from ticket ="}, "Zendesk → Slack"},
		{usual, []string{"s a zendesk mirror ticket brand_id=1", "s b zendesk mirror ticket brand_id=2"}, "Zendesk (1) ⇄ Zendesk (2)"},
		{twoJiras, []string{"s a jira mirror ticket project=OPS", "s b jira-2 mirror ticket project=IT"}, "Jira OPS ⇄ Jira IT"},
		{twoJiras, []string{"s a jira mirror ticket project=OPS", "s b jira-2 mirror ticket project=OPS"}, "Jira OPS (a.atlassian.net) ⇄ Jira OPS (b.atlassian.net)"},
		{
			usual,
			[]string{"s a jira mirror ticket =", "s b zendesk mirror ticket =", "t c jira mirror contact =", "t d zendesk mirror contact ="},
			"Jira ⇄ Zendesk (ticket); Jira ⇄ Zendesk (contact)",
		},
		{
			usual,
			[]string{"s a jira mirror ticket =", "s b zendesk mirror ticket =", "t c jira mirror ticket =", "t d zendesk mirror ticket ="},
			"Jira ⇄ Zendesk (s); Jira ⇄ Zendesk (t)",
		},
	} {
		if got := strings.Join(lists.Map(namesOf(c.connections, c.systems...).Syncs, func(s *Sync) string { return s.Title }), "; "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestConnectionsOfOneProductAreToldApart(t *testing.T) {
	for want, connections := range map[string][]string{
		"MySQL; Billing Api":                     {"mysql mysql mysql://db/shop", "billing-api rest https://billing.example"},
		"MySQL (shop); MySQL (copy)":             {"mysql mysql mysql://db/shop", "mysql-2 mysql mysql://db/copy"},
		"MySQL (eu); MySQL (us)":                 {"mysql mysql mysql://eu/shop", "mysql-2 mysql mysql://us/shop"},
		"MySQL (db:1/shop); MySQL (db:2/shop)":   {"mysql mysql mysql://db:1/shop", "mysql-2 mysql mysql://db:2/shop"},
		"MySQL (mysql); MySQL (mysql-2)":         {"mysql mysql mysql://db/shop", "mysql-2 mysql mysql://db/shop"},
		"SQLite (shop.db); SQLite (copy.db)":     {"sqlite sqlite file:///a/shop.db", "sqlite-2 sqlite file:///a/copy.db"},
		"Jira; Jira (sandbox)":                   {"jira jira https://a.atlassian.net", "sandbox jira https://b.atlassian.net"},
		"Gitea (git.example); Gitea (other.org)": {"gitea gitea https://git.example", "gitea-2 gitea https://other.org"},
	} {
		n := namesOf(connections)
		if got := strings.Join(lists.Map(connections, func(line string) string { return n.Connection(strings.Fields(line)[0]) }), "; "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTablesOfTwoDatabases(t *testing.T) {
	n := namesOf([]string{"mysql mysql mysql://db/shop", "mysql-2 mysql mysql://db/copy"},
		"s a mysql mirror orders table=orders", "s b mysql mirror items table=items", "s c mysql-2 mirror orders table=orders", "s d mysql-2 mirror items table=items")
	got := []string{n.Sync("s"), n.System("a"), n.System("c"), n.Side("c").Title}
	if want := []string{"MySQL (shop) ⇄ MySQL (copy)", "MySQL orders (shop)", "MySQL orders (copy)", "MySQL (copy)"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMessagesHaveNames(t *testing.T) {
	// The system gitea-2 does not use the connection gitea-2.
	n := namesOf([]string{"gitea gitea https://git.example", "gitea-2 gitea https://other.org", "jira jira https://acme.atlassian.net"},
		"s gitea-2 gitea mirror ticket repository=acme/lib", "s jira jira mirror ticket project=OPS")
	for want, p := range map[string]*adminv1.Problem{
		"Gitea acme/lib: is paused":              {Subject: "gitea-2", Message: "is paused"},
		"Gitea (other.org): HTTP 401":            {Code: admin.CodeAuthFailed, Subject: "gitea-2", Message: "HTTP 401"},
		"Gitea acme/lib ⇄ Jira OPS: 2 conflicts": {Subject: "s", Pacts: []string{"s"}, Message: "2 conflicts"},
		"the system jira is busy; sync s again":  {Message: "the system jira is busy; sync s again"},
		"Jira OPS: jira arrived from Gitea acme/lib through Gitea (other.org) in Gitea acme/lib ⇄ Jira OPS": {
			Subject: "jira", Phrase: phrase.Format("jira arrived from %s through %s in %s", phrase.System("gitea-2"), phrase.Connection("gitea-2"), phrase.Sync("s")),
		},
	} {
		if got := n.Labeled(p); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestIDOfADisplayName(t *testing.T) {
	n := namesOf(usual, "s a jira escalate-to ticket project=OPS", "s b zendesk escalate-from ticket =", "partner c jira mirror ticket project=OPS")
	for name, want := range map[string]string{
		"Zendesk → Jira OPS": "s", "zendesk -> jira ops": "s", "Jira OPS globex": "partner", "Zendesk": "b",
		"Jira OPS":     "Jira OPS", // it is a system of both syncs
		"Zendesk Jira": "Zendesk Jira", "a": "a",
	} {
		if got := n.ID(name); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}
