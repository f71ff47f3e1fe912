package jira

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// fieldTimeTracking has both estimates, because Jira may overwrite the one that a request leaves out.
const fieldTimeTracking = "timetracking"

// otherField maps the field types that are neither a plain value nor a flat list of choices. A type that it does
// not know is JSON, which is read and written as the API has it.
// https://developer.atlassian.com/server/jira/platform/jira-rest-api-examples/#setting-custom-field-data-for-other-field-types
func otherField(d fieldDefinition) field {
	switch s := d.Schema; {
	case s.Type == "option-with-child":
		return d.field(connectors.FieldEnum, schema.Codec{Decode: decodeCascade, Encode: encodeCascade})
	case s.Type == "project":
		return d.field(connectors.FieldEnum, schema.Member("key"))
	case s.Type == "team":
		f := d.field(connectors.FieldText, schema.Codec{Decode: decodeTeam})
		f.team = true
		return f
	case s.Items == "cmdb-object-field":
		f := d.field(connectors.FieldSet, schema.Set(schema.Codec{Decode: schema.Member("id").Decode, Encode: encodeAsset}))
		f.listOperand = true
		return f
	case s.Custom == "com.riadalabs.jira.plugins.insight:rlabs-customfield-default-object":
		f := d.field(connectors.FieldSet, schema.Set(schema.Codec{Decode: decodeAssetKey, Encode: schema.Member("key").Encode}))
		f.listOperand = true
		return f
	case s.Type == "string", s.Custom == epicLinkType:
		return d.field(connectors.FieldText, schema.Codec{Decode: decodeAppText})
	}
	return d.field(connectors.FieldJSON, schema.Codec{Decode: decodeAny, Encode: encodeAny})
}

// A value of a cascading select is "Parent" or "Parent > Child". The separator is escaped in a parent's name.
const (
	cascadeSeparator = " > "
	escapedSeparator = " >> "
)

func cascadeValue(parent, child string) string {
	parent = strings.ReplaceAll(parent, cascadeSeparator, escapedSeparator)
	if child == "" {
		return parent
	}
	return parent + cascadeSeparator + child
}

func decodeCascade(raw any) (value.Value, error) {
	option, err := reshape[struct {
		Value string
		Child struct{ Value string }
	}](raw)
	return schema.Text(cascadeValue(option.Value, option.Child.Value)), err
}

func encodeCascade(v value.Value) (any, error) {
	if v.IsNull() {
		return nil, nil
	}
	if v.Kind() != value.KindText {
		return nil, errors.New(`want a text such as "Hardware > Printer"`)
	}
	parent, child, hasChild := strings.Cut(v.AsText(), cascadeSeparator)
	option := map[string]any{"value": strings.ReplaceAll(parent, escapedSeparator, cascadeSeparator)}
	if hasChild {
		option["child"] = map[string]string{"value": child}
	}
	return option, nil
}

// values returns the field values that an element of a field's allowedValues stands for.
func (n named) values() []string {
	switch {
	case n.Key != "": // a project
		return []string{n.Key}
	case n.Children == nil:
		return []string{n.text()}
	}
	all := []string{cascadeValue(n.text(), "")}
	for _, child := range n.Children {
		all = append(all, cascadeValue(n.text(), child.text()))
	}
	return all
}

// decodeTeam returns the name of a team, or its id if the account may not see the name.
func decodeTeam(raw any) (value.Value, error) {
	team, err := reshape[struct{ ID, Name, Title string }](raw)
	return schema.Text(cmp.Or(team.Name, team.Title, team.ID)), err
}

var (
	// teamID matches a UUID, and the longer ids of teams that were created in Advanced Roadmaps.
	teamID    = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(-\d+)?$`)
	highlight = strings.NewReplacer("<b>", "", "</b>", "")
)

// resolveTeam replaces the name of a team with its id, which is all that Jira accepts. The Teams API would need
// the id of the organization and other credentials, so it asks for the suggestions of JQL.
// https://developer.atlassian.com/platform/teams/components/team-field-in-jira-rest-api/
func (c *connection) resolveTeam(ctx context.Context, f field, v value.Value) (value.Value, error) {
	name := v.AsText()
	if name == "" || teamID.MatchString(name) {
		return v, nil
	}
	id, err := c.teams.Get(ctx, name, func(ctx context.Context) (string, error) {
		var found struct {
			Results []struct{ Value, DisplayName string }
		}
		query := url.Values{"fieldName": {"cf[" + strings.TrimPrefix(f.id, customPrefix) + "]"}, "fieldValue": {name}}
		if err := c.get(ctx, "search teams", "jql/autocompletedata/suggestions", query, &found); err != nil {
			return "", err
		}
		var ids []string
		for _, team := range found.Results {
			if html.UnescapeString(highlight.Replace(team.DisplayName)) == name {
				ids = append(ids, team.Value)
			}
		}
		if len(ids) != 1 {
			return "", c.Invalid(f.Name, fmt.Sprintf("%d teams that this account can see have the name, want 1; create or rename the team in Jira", len(ids)))
		}
		return ids[0], nil
	})
	return value.Text(id), err
}

// encodeAsset encodes the global id of an Assets object on Cloud.
// https://support.atlassian.com/jira/kb/format-the-payload-to-update-assets-custom-fields-via-rest-api/
func encodeAsset(v value.Value) (any, error) {
	workspace, object, _ := strings.Cut(v.AsText(), ":")
	if workspace == "" || !isID(object) {
		return nil, errors.New("want the global id of an Assets object, WORKSPACE:OBJECT; use map in the rules to give objects names")
	}
	return map[string]string{"workspaceId": workspace, "id": v.AsText(), "objectId": object}, nil
}

// assetKey matches the end of an Assets object on Data Center, which reads as "Label (KEY-1)".
var assetKey = regexp.MustCompile(`\(([^()\s]+-\d+)\)$`)

func decodeAssetKey(raw any) (value.Value, error) {
	text, _ := raw.(string)
	m := assetKey.FindStringSubmatch(text)
	if m == nil {
		return value.Null(), errHidden
	}
	return value.Text(m[1]), nil
}

// decodeAppText leaves out a field whose app declares a text and returns something else, so that the rest of the
// issue can be read.
func decodeAppText(raw any) (value.Value, error) {
	text, ok := raw.(string)
	if !ok {
		return value.Null(), errHidden
	}
	return schema.Text(text), nil
}

// decodeEstimates returns the members of the time tracking that can be written.
func decodeEstimates(raw any) (value.Value, error) {
	all, _ := raw.(map[string]any)
	estimates := map[string]value.Value{}
	for _, key := range []string{"originalEstimate", "remainingEstimate"} {
		if text, ok := all[key].(string); ok {
			estimates[key] = value.Text(text)
		}
	}
	if len(estimates) == 0 {
		return value.Null(), nil
	}
	return value.Map(estimates), nil
}

// encodeAny reverses decodeAny.
func encodeAny(v value.Value) (any, error) {
	return schema.ToJSON(v, func(v value.Value) (any, error) {
		switch v.Kind() {
		case value.KindDate:
			return v.String(), nil
		case value.KindTime:
			return schema.Time(timeLayout).Encode(v)
		}
		return nil, errors.New("JSON has no form for " + v.Kind().String())
	})
}
