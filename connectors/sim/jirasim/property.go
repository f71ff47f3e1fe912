package jirasim

import (
	"encoding/json"
	"maps"
	"strconv"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// property is an entity property. Setting one does not change the update time of its owner.
type property struct {
	Key   string `json:"key"`
	Value any    `json:"value"`
}

// withProperties returns a copy of old with the properties set.
func withProperties(old object, list []property) (object, error) {
	merged := object{}
	maps.Copy(merged, old)
	for _, p := range list {
		encoded, err := json.Marshal(p.Value)
		if err != nil || p.Value == nil || len(encoded) > 32768 {
			return nil, fail(400, "The property value must be valid, non-empty JSON of at most 32768 characters.")
		}
		if p.Key == "" || length(p.Key) > maxLine {
			return nil, fail(400, "The property key must have between 1 and 255 characters.")
		}
		merged[p.Key] = p.Value
	}
	return merged, nil
}

func setCommentProperty(c *call) (any, error) {
	id, _ := strconv.Atoi(c.PathValue("id")) // no comment has the ID 0
	n := c.commentByID(id)
	if n == nil {
		return nil, fail(404, "The comment does not exist.")
	}
	return setProperty(c, &n.properties)
}

// setIssueProperty leaves the issue's update time as it is, as Jira does.
func setIssueProperty(c *call, is *issue) (any, error) { return setProperty(c, &is.properties) }

func setProperty(c *call, properties *object) (any, error) {
	p := property{Key: c.PathValue("key")}
	if err := c.decode(&p.Value); err != nil {
		return nil, err
	}
	merged, err := withProperties(*properties, []property{p})
	if err != nil {
		return nil, err
	}
	*properties = merged
	return simkit.Created(nil), nil
}
