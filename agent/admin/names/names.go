// Package names gives each system and each sync the one name under which the console, the command line and
// notifications show it, such as "Jira OPS" and "Zendesk → Jira OPS". No two of a kind get the same name.
//
// The names in an agent's files, such as jira-2, are called IDs here. Users meet them only where they must type them.
//
// Within agent, it may import admin and core/wording.
package names

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Names has the names of one agent's connections, systems and syncs. Its methods return an unknown ID unchanged. The zero
// value knows none.
type Names struct {
	// Syncs has an element for each pact.
	Syncs []*Sync

	connections, systems, syncs map[string]string // by ID
}

// Sync is a pact together with the agent's bindings for it.
type Sync struct {
	Title string
	Pact  *adminv1.PactInfo
	// Sides are this site's systems, in the order of Title.
	Sides []Side
	// Partners are the other sites, including the invited ones.
	Partners []string
}

// Systems returns the IDs of the sync's systems.
func (s *Sync) Systems() (ids []string) {
	for _, side := range s.Sides {
		ids = append(ids, lists.Map(side.Mappings, (*adminv1.Mapping).GetSystem)...)
	}
	return ids
}

// Side is one binding file: a project, or all the record types of a store or database.
type Side struct {
	// Title is a name such as "Jira OPS". The same project has the same title in each of its syncs.
	Title      string
	Connection *adminv1.ConnectionInfo
	// Mappings has one element for each record type, and for each further project of a binding.
	Mappings []*adminv1.Mapping
	// Pending means that the side's setup has not been finished, so that it shares nothing.
	Pending bool
}

// Is reports whether the side has the connection of req and, unless its connector c is a database, the project.
func (s Side) Is(c *adminv1.ConnectorInfo, req *adminv1.SetupSide) bool {
	return s.Connection.Name == req.Connection && (c.Database || len(c.Scope) == 0 || s.Mappings[0].Scope[c.Scope[0].Key] == req.Scope[c.Scope[0].Key])
}

// Has reports whether a system belongs to the side.
func (s Side) Has(system string) bool {
	return lists.ContainsBy(s.Mappings, (*adminv1.Mapping).GetSystem, system)
}

// Noun returns what the side's users call one of its records, such as "issue". That is "record" if it has several kinds.
func (s Side) Noun() string {
	if nouns := lists.SortedSet(lists.Map(s.Mappings, (*adminv1.Mapping).GetNoun)); len(nouns) == 1 && nouns[0] != "" {
		return nouns[0]
	}
	return "record"
}

// Load returns the names of the agent behind api. After an error the result knows no name, but is not nil.
func Load(ctx context.Context, api *admin.API) (*Names, error) {
	self, err := api.Self(ctx)
	if err != nil {
		return &Names{}, err
	}
	pacts, err := api.Pacts(ctx)
	if err != nil {
		return &Names{}, err
	}
	mappings, err := api.ListMappings(ctx, &adminv1.ListMappingsRequest{})
	if err != nil {
		return &Names{}, err
	}
	connections, err := api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		return &Names{}, err
	}
	return New(self.GetSite(), pacts, mappings.Mappings, connections.Connections), nil
}

// New returns the names for the configuration of an agent of site.
func New(site string, pacts []*adminv1.PactInfo, mappings []*adminv1.Mapping, connections []*adminv1.ConnectionInfo) *Names {
	n := &Names{connections: map[string]string{}, systems: map[string]string{}, syncs: map[string]string{}}
	all := newPlaces(connections, mappings)
	for id := range all.connections {
		n.connections[id] = all.title(id, "")
	}
	for _, p := range pacts {
		s := &Sync{Pact: p, Partners: partnersOf(p, site), Sides: all.sidesOf(lists.FilterBy(mappings, (*adminv1.Mapping).GetPact, p.Name))}
		s.arrange()
		for _, side := range s.Sides {
			titles := all.systemTitles(side)
			for i, m := range side.Mappings {
				n.systems[m.System] = titles[i]
			}
		}
		n.Syncs = append(n.Syncs, s)
	}
	titles := distinguish(n.Syncs, lists.Map(n.Syncs, (*Sync).plainTitle), (*Sync).records, func(s *Sync) string { return s.Pact.Name })
	for i, s := range n.Syncs {
		s.Title, n.syncs[s.Pact.Name] = titles[i], titles[i]
	}
	return n
}

// Connection returns a name such as "Jira", or "PostgreSQL (shop)" if there are several of the product.
func (n *Names) Connection(id string) string { return cmp.Or(n.connections[id], id) }

// System returns a name such as "Jira OPS". A system that is one of a side's tables or record types has that in its name.
func (n *Names) System(id string) string { return cmp.Or(n.systems[id], id) }

// Sync returns a name such as "Zendesk → Jira OPS". The arrow points from the side on which records begin to the one
// that gets copies, and is ⇄ if they begin on both.
func (n *Names) Sync(id string) string { return cmp.Or(n.syncs[id], id) }

// ID returns the ID of the sync, or else of the system, that has the given display name. Since arrows are hard to type, only
// letters and digits count, in any case: "zendesk jira ops" finds "Zendesk → Jira OPS". It returns name unchanged if
// nothing has it, or if several do.
func (n *Names) ID(name string) string {
	for _, isEqual := range []func(a, b string) bool{strings.EqualFold, hasSameWords} {
		for _, titles := range []map[string]string{n.syncs, n.systems} {
			if ids := lists.Filter(lists.SortedKeys(titles), func(id string) bool { return isEqual(titles[id], name) }); len(ids) == 1 {
				return ids[0]
			}
		}
	}
	return name
}

var word = regexp.MustCompile(`[\pL\pN]+`)

func hasSameWords(a, b string) bool {
	return slices.EqualFunc(word.FindAllString(a, -1), word.FindAllString(b, -1), strings.EqualFold)
}

// SyncOf returns the name of a system's sync, or "".
func (n *Names) SyncOf(system string) string {
	for _, s := range n.Syncs {
		if slices.ContainsFunc(s.Sides, func(side Side) bool { return side.Has(system) }) {
			return s.Title
		}
	}
	return ""
}

// Side returns the side that has a system. That of an unknown system has its ID as the title.
func (n *Names) Side(system string) Side {
	for _, s := range n.Syncs {
		if i := slices.IndexFunc(s.Sides, func(side Side) bool { return side.Has(system) }); i >= 0 {
			return s.Sides[i]
		}
	}
	return Side{Title: system, Mappings: []*adminv1.Mapping{{System: system}}}
}

// Subject returns the name of what a problem or the result of a check is about.
func (n *Names) Subject(p *adminv1.Problem) string {
	if isAboutConnection(p) {
		return n.Connection(p.Subject)
	}
	if slices.Contains(p.Pacts, p.Subject) && n.syncs[p.Subject] != "" {
		return n.syncs[p.Subject]
	}
	return cmp.Or(n.systems[p.Subject], n.syncs[p.Subject], n.Connection(p.Subject))
}

// isAboutConnection is needed because a system may have the ID of a connection, even of one that it does not use.
func isAboutConnection(p *adminv1.Problem) bool {
	return slices.Contains([]string{
		admin.CodeAuthFailed, admin.CodeOtherTenant, admin.CodeOwnerUnknown, admin.CodeQuotaLow, admin.CodeWebhookUnregistered, admin.CodeClockSkew,
	}, p.Code) ||
		strings.HasPrefix(p.Code, "system.") && slices.Contains([]string{"read", "write", "log"}, p.Instance)
}

// Phrase returns a text with the names of its subjects. p may be nil.
func (n *Names) Phrase(p *adminv1.Phrase) string {
	var text strings.Builder
	for _, part := range p.GetParts() {
		switch part.Kind {
		case adminv1.Phrase_KIND_SYSTEM:
			text.WriteString(n.System(part.Text))
		case adminv1.Phrase_KIND_SYNC:
			text.WriteString(n.Sync(part.Text))
		case adminv1.Phrase_KIND_CONNECTION:
			text.WriteString(n.Connection(part.Text))
		default:
			text.WriteString(part.Text)
		}
	}
	return text.String()
}

// Message returns the phrase of a problem with the names of its subjects, or else its message.
func (n *Names) Message(p *adminv1.Problem) string { return cmp.Or(n.Phrase(p.Phrase), p.Message) }

// Labeled returns the Message of a problem after the name of its subject, if it has one, as in "Jira OPS: cannot be reached".
func (n *Names) Labeled(p *adminv1.Problem) string {
	if p.Subject == "" {
		return n.Message(p)
	}
	return n.Subject(p) + ": " + n.Message(p)
}

// distinguish returns the titles of items, and adds a remark in parentheses to those that are equal. It is the first of
// remarks that differs for all items with that title. The last must differ for all items.
func distinguish[T any](items []T, titles []string, remarks ...func(T) string) []string {
	out := slices.Clone(titles)
	for _, title := range lists.SortedSet(titles) {
		var group []int
		for i := range items {
			if titles[i] == title {
				group = append(group, i)
			}
		}
		if len(group) == 1 {
			continue
		}
		texts := firstDistinct(lists.Map(group, func(i int) T { return items[i] }), remarks...)
		for j, i := range group {
			out[i] = withRemark(title, texts[j])
		}
	}
	return out
}

// firstDistinct returns the results of the first of remarks that differs for all items, or else those of the last.
func firstDistinct[T any](items []T, remarks ...func(T) string) (texts []string) {
	for _, remark := range remarks {
		if texts = lists.Map(items, remark); len(lists.SortedSet(texts)) == len(items) {
			break
		}
	}
	return texts
}

func withRemark(title, remark string) string {
	if remark == "" {
		return title
	}
	return title + " (" + remark + ")"
}
