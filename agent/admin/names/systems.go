package names

import (
	"cmp"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/wording"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Product returns the short name of a connector with a title, which is the part before "and". If the connector serves any
// product, the name is made from the ID of the connection.
func Product(isGeneric bool, title, connection string) string {
	if isGeneric {
		return wording.Title(connection)
	}
	title, _, _ = strings.Cut(title, " and ")
	return title
}

// opaqueID matches the IDs of Asana's projects, Slack's channels and Mailchimp's audiences, and UUIDs.
var opaqueID = regexp.MustCompile(`^(\d+|[CGD][A-Z\d]{8,}|[\da-f]{10}|[\da-f-]{32,36})$`)

// IsOpaque reports whether the value of a scope setting means nothing to users, so that the scope's title must stand for it.
func IsOpaque(key, value string) bool {
	return key == "channel" || key == "audience" || key == "pipeline" || key == "calendar" && strings.HasPrefix(value, "/") ||
		opaqueID.MatchString(value) && strings.ContainsAny(value, "0123456789")
}

// projectKeys has the scope settings that select a project or the like.
var projectKeys = []string{"project", "queue", "repository", "group", "team", "board", "table", "sobject", "file", "calendar"}

// projectOf returns the name of the project, queue, table or channel of a system, or "".
func projectOf(c *adminv1.ConnectionInfo, m *adminv1.Mapping) string {
	for _, key := range lists.SortedKeys(m.Scope) {
		if title := c.ScopeTitles[m.Scope[key]]; title != "" {
			return title
		}
	}
	key := lists.Find(projectKeys, func(key string) bool { return m.Scope[key] != "" })
	if IsOpaque(key, m.Scope[key]) {
		return ""
	}
	return m.Scope[key]
}

// places names the connections of an agent, and the projects in them.
type places struct {
	connections map[string]*adminv1.ConnectionInfo // by ID, like the next two
	products    map[string]string
	// remarks tell the connections of one product apart.
	remarks map[string]string
	// users has the connections in which a product has a project, by a name such as "Jira OPS".
	users map[string][]string
}

func newPlaces(connections []*adminv1.ConnectionInfo, mappings []*adminv1.Mapping) *places {
	all := &places{connections: map[string]*adminv1.ConnectionInfo{}, products: map[string]string{}, remarks: map[string]string{}, users: map[string][]string{}}
	for _, m := range mappings { // the file may have lost a connection that still runs
		all.connections[m.Connection] = &adminv1.ConnectionInfo{Name: m.Connection, Connector: m.Connector, Title: m.Connection}
	}
	for _, c := range connections {
		all.connections[c.Name] = c
	}
	byProduct := map[string][]*adminv1.ConnectionInfo{}
	for id, c := range all.connections {
		product := c.Title
		if c.Connector != "" {
			product = Product(c.Generic, c.Title, id)
		}
		all.products[id], byProduct[product] = product, append(byProduct[product], c)
	}
	for _, group := range byProduct {
		if len(group) == 1 {
			continue
		}
		for i, remark := range firstDistinct(group, chosenName, databaseOf, hostOf, addressOf, accountOf, (*adminv1.ConnectionInfo).GetName) {
			all.remarks[group[i].Name] = remark
		}
	}
	for _, m := range mappings {
		name := all.products[m.Connection] + " " + projectOf(all.connections[m.Connection], m)
		all.users[name] = lists.Add(all.users[name], m.Connection)
	}
	return all
}

// title returns the name of a project in a connection, or that of the connection if project is empty.
func (all *places) title(connection, project string) string {
	name := all.products[connection] + " " + project
	if owner := all.connections[connection].GetSettings()["owner"]; owner != "" && owner != "own" {
		return withRemark(strings.TrimSpace(name), wording.Title(owner))
	}
	if project != "" && len(all.users[name]) == 1 {
		return name
	}
	return withRemark(strings.TrimSpace(name), all.remarks[connection])
}

var numberSuffix = regexp.MustCompile(`-\d+$`)

// chosenName returns the ID of a connection, or "" if the setup has made that up.
func chosenName(c *adminv1.ConnectionInfo) string {
	if numberSuffix.ReplaceAllString(c.Name, "") == c.Connector {
		return ""
	}
	return c.Name
}

func urlOf(c *adminv1.ConnectionInfo) *url.URL {
	u, err := url.Parse(c.Settings["url"])
	if err != nil || c.SecretAddress {
		return &url.URL{}
	}
	return u
}

// databaseOf returns the name of a connection's database, file or directory, or "" for a web server.
func databaseOf(c *adminv1.ConnectionInfo) string {
	u := urlOf(c)
	if strings.HasPrefix(u.Scheme, "http") || strings.Trim(u.Path, "/") == "" {
		return ""
	}
	return path.Base(u.Path)
}

func hostOf(c *adminv1.ConnectionInfo) string { return urlOf(c).Hostname() }

func addressOf(c *adminv1.ConnectionInfo) string {
	u := urlOf(c)
	return u.Host + strings.TrimRight(u.Path, "/")
}

func accountOf(c *adminv1.ConnectionInfo) string { return c.Settings["auth.username"] }

// sidesOf groups the mappings of one pact into sides with titles.
func (all *places) sidesOf(mappings []*adminv1.Mapping) (sides []Side) {
	for _, m := range mappings {
		i := slices.IndexFunc(sides, func(side Side) bool { return side.takes(m) })
		if i < 0 {
			i, sides = len(sides), append(sides, Side{Connection: all.connections[m.Connection]})
		}
		sides[i].Mappings = append(sides[i].Mappings, m)
		sides[i].Pending = sides[i].Pending || m.AwaitStart
	}
	titles := lists.Map(sides, func(s Side) string {
		if slices.ContainsFunc(s.Mappings, func(m *adminv1.Mapping) bool { return projectOf(s.Connection, m) != s.firstProject() }) {
			return all.title(s.Connection.Name, "")
		}
		return all.title(s.Connection.Name, s.firstProject())
	})
	for i, title := range distinguish(sides, titles, Side.firstProject, Side.scope, func(s Side) string { return s.Mappings[0].System }) {
		sides[i].Title = title
	}
	return sides
}

// takes reports whether m is a further record type of the side, or a further project of one of its bindings.
func (s Side) takes(m *adminv1.Mapping) bool {
	return s.Connection.Name == m.Connection && (s.Mappings[0].File == m.File ||
		!lists.ContainsBy(s.Mappings, (*adminv1.Mapping).GetRecordType, m.RecordType))
}

func (s Side) firstProject() string { return projectOf(s.Connection, s.Mappings[0]) }

// scope returns the values of the settings that select the side's records.
func (s Side) scope() string {
	scope := s.Mappings[0].Scope
	return strings.Join(lists.Map(lists.SortedKeys(scope), func(key string) string { return scope[key] }), ", ")
}

// systemTitles returns a name for each of a side's mappings.
func (all *places) systemTitles(s Side) []string {
	if len(s.Mappings) == 1 {
		return []string{s.Title}
	}
	part := func(m *adminv1.Mapping) string {
		return cmp.Or(projectOf(s.Connection, m), strings.ReplaceAll(m.RecordType, "_", " "))
	}
	titles := lists.Map(s.Mappings, func(m *adminv1.Mapping) string { return all.title(s.Connection.Name, part(m)) })
	return distinguish(s.Mappings, titles, (*adminv1.Mapping).GetRecordType, (*adminv1.Mapping).GetSystem)
}
