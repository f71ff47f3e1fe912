package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Counting the records of one system ends at either of these limits. The result is then an estimate.
const (
	maxCounted = 5000
	countTime  = 5 * time.Second
)

// newCount returns the parts of a binding's count that need none of its records. withinCompany means that this agent
// also has the sync's other side.
func (s sampler) newCount(ctx context.Context, b *binding.Binding, withinCompany bool) *adminv1.RecordCount {
	count := &adminv1.RecordCount{Noun: s.nounOf(b), Condition: b.Match(), Manual: b.Manual(), Addressee: s.addresseeOf(b)}
	count.Unwanted = withinCompany && !slices.ContainsFunc(s.bindingsOfPact(), func(h *binding.Header) bool {
		return h.System() != b.System() && h.RecordIn(s.terms) == b.Record()
	})
	if keys := options.Describe(s.specOf(b).Scope); len(keys) > 0 && namesPlace(keys[0].Name) && b.Scope()[keys[0].Name] != "" {
		value := b.Scope()[keys[0].Name]
		titles, _ := recall(ctx, s, b, "scopes", func(ctx context.Context, _ connectors.Object) (map[string]string, error) {
			return s.listScopes(ctx, b.Connection())
		}) // the value itself will do
		count.Place = strings.ToValidUTF8(cmp.Or(titles[value], value), "?")
	}
	return count
}

// addresseeOf returns RecordCount.addressee.
func (s sampler) addresseeOf(b *binding.Binding) string {
	isRival := func(h *binding.Header) bool {
		return h.Pact() != b.Pact() && h.Connection() == b.Connection() && h.Role() == b.Role()
	}
	if !b.Manual() || b.Role() != model.RoleProvider && !slices.ContainsFunc(s.files.Bindings, isRival) {
		return ""
	}
	if other := lists.Find(s.bindingsOfPact(), func(h *binding.Header) bool { return h.System() != b.System() }); other != nil {
		name, _, _ := strings.Cut(other.System(), model.RouteSeparator)
		return name
	}
	return cmp.Or(string(partnerOf(s.terms, s.files.Site)), s.req.Partner, s.resp.GetChoices().GetPartner(), string(b.Pact()))
}

// nounOf returns what the users of a binding's system call one record.
func (s sampler) nounOf(b *binding.Binding) string {
	spec, object := s.specOf(b), b.Object()
	if object == "" && len(spec.Objects) > 0 {
		object = spec.Objects[0]
	}
	switch {
	case isDatabase(spec):
		return "row"
	case isChat(spec), b.Record() == builtin.Ticket && object != "record" && object != "":
		return strings.Replace(strings.TrimSuffix(object, "s"), "workitem", "work item", 1) // a profile may have "issues"
	}
	return service.NounOf(s.terms.ViewFor(b.Record()))
}

// namesPlace reports whether a connector's first scope setting selects a project, queue or list, as opposed to a kind of record.
func namesPlace(key string) bool {
	return key != "table" && key != "sobject" && !binding.IsQueryKey(key)
}

// countRecords completes count from a sample.
func countRecords(count *adminv1.RecordCount, b *binding.Binding, sample service.Sample) {
	count.Total, count.More = uint64(len(sample.Records)+sample.Unread+sample.Excluded), sample.More
	count.Checked, count.Unmatched = uint64(sample.Excluded), uint64(sample.Excluded)
	followers := findFollowers(b, sample.Records)
	for i := range sample.Records {
		record := b.WithNumberAndURL(&sample.Records[i])
		switch matches, _ := b.InScope(record.Fields); { // a condition that fails shares nothing
		case followers[record.Key]:
		case !matches:
			count.Unmatched++
		case b.IsRestricted(record):
			count.Restricted++
		}
		count.Checked++
	}
}

// findFollowers returns the keys of the records that are shared because their parent is.
func findFollowers(b *binding.Binding, records []connectors.Record) map[connectors.Key]bool {
	if !binding.SharesChildren(b) {
		return nil
	}
	children, shared := map[connectors.Key][]connectors.Key{}, []connectors.Key{}
	for i := range records {
		record := b.WithNumberAndURL(&records[i])
		if parent, _ := model.PactValue(b, model.Parent, record.Fields); !record.Restricted {
			children[connectors.Key(parent.AsText())] = append(children[connectors.Key(parent.AsText())], record.Key)
		}
		if matches, _ := b.InScope(record.Fields); matches && !b.IsRestricted(record) {
			shared = append(shared, record.Key)
		}
	}
	followers := map[connectors.Key]bool{}
	for i := 0; i < len(shared); i++ {
		for _, child := range children[shared[i]] {
			if !followers[child] {
				followers[child], shared = true, append(shared, child)
			}
		}
	}
	return followers
}

// maxNamedScopes limits the choices that an error lists.
const maxNamedScopes = 20

// resolveScope checks the project, queue or list of a side. If the user has given its title, as for a channel of Slack or an
// audience of Mailchimp, it sets its value instead.
func (s *Service) resolveScope(ctx context.Context, one *side) (rejected problems) {
	part, keys := &one.opts.Part, options.Describe(one.spec.Scope)
	if part.Name == "" || len(keys) == 0 || !namesPlace(keys[0].Name) || one.spec.Group == connectors.GroupDatabases {
		return nil
	}
	titles, _ := s.listScopes(ctx, part.Connection) // the account may be allowed to use a project, but not to list them
	if value, found := FindScope(titles, part.Name); found || len(titles) == 0 || !isUnknownScope(ctx, one, keys[0].Name) {
		part.Name = value
		return nil
	}
	rejected.add(keys[0].Name, "%s has no %s %q that its account can use; it has %s", one.spec.Title, keys[0].Name, part.Name, nameScopes(titles))
	return rejected
}

// offerScopes adds the choices to the problem of a side that lacks its project, queue or list.
func (s *Service) offerScopes(ctx context.Context, one *side, rejected problems) {
	keys := options.Describe(one.spec.Scope)
	if len(keys) == 0 || rejected[0].Path != keys[0].Name || rejected[0].Message != requiredMessage {
		return
	}
	if titles, _ := s.listScopes(ctx, one.opts.Part.Connection); len(titles) > 0 { // otherwise the problem stays as it is
		rejected[0].Message = fmt.Sprintf("name the %s; %s has %s", keys[0].Name, one.spec.Title, nameScopes(titles))
	}
}

// nameScopes lists a result of connectors.ScopeLister in a sentence.
func nameScopes(titles map[string]string) string {
	names := lists.Map(lists.SortedKeys(titles), func(value string) string { return cmp.Or(titles[value], value) })
	if more := len(names) - maxNamedScopes; more > 0 {
		names = append(names[:maxNamedScopes], fmt.Sprintf("%d more", more))
	}
	return english.OxfordWordSeries(names, "and")
}

// FindScope returns the value of the scope that has name as its value, or else as its title. titles is a result of
// connectors.ScopeLister. If not exactly one scope fits, FindScope returns name and false.
func FindScope(titles map[string]string, name string) (value string, found bool) {
	if _, isValue := titles[name]; isValue {
		return name, true
	}
	fitting := lists.Filter(lists.SortedKeys(titles), func(value string) bool {
		return strings.EqualFold(strings.TrimPrefix(titles[value], "#"), strings.TrimPrefix(name, "#"))
	})
	if len(fitting) != 1 {
		return name, false
	}
	return fitting[0], true
}

// isUnknownScope reports whether the system refuses the value of a side's first scope setting, which has the given key. A list of
// scopes cannot prove that, because it may be incomplete, and a system may accept other spellings.
func isUnknownScope(ctx context.Context, one *side, key string) bool {
	system, err := OpenSystem(ctx, one.opts.AgentFile, one.opts.Part, one.opts.Runtime)
	if err != nil { // the later steps explain any other failure
		return slices.ContainsFunc(run.FindingsOf(err), func(f yamlfile.Finding) bool {
			return f.Code == "config.scope" && invalidScopeKey(one.opts, key, f.Message) == key
		})
	}
	defer system.Close()
	checker, canCheck := system.Object.(connectors.Checker)
	if _, isCRM := system.Object.(crmObject); !canCheck || isCRM { // a CRM's scope may name objects instead
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	e, known := errors.AsType[*connectors.Error](checker.Check(ctx))
	return known && e.Field == "scope."+key
}
