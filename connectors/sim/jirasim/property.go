package jirasim

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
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

// serveProperties handles every method on the properties of one entity.
func (c *call) serveProperties(properties *object) (any, error) {
	key := c.r.PathValue("key")
	value, exists := (*properties)[key]
	switch {
	case key == "":
		return object{"keys": each(slices.Sorted(maps.Keys(*properties)), func(key string) object {
			return object{"key": key, "self": c.base + c.r.URL.Path + "/" + key}
		})}, nil
	case c.r.Method == http.MethodPut:
		var value any
		if err := c.decode(&value); err != nil {
			return nil, err
		}
		merged, err := withProperties(*properties, []property{{key, value}})
		if err != nil {
			return nil, err
		}
		*properties = merged
		if exists {
			return reply{status: 200}, nil
		}
		return created(nil), nil
	case !exists:
		return nil, fail(404, "The property with key '%s' does not exist.", key)
	case c.r.Method == http.MethodDelete:
		delete(*properties, key)
		return nil, nil
	}
	return property{key, value}, nil
}

func issueProperties(c *call, is *issue) (any, error) { return c.serveProperties(&is.properties) }

func commentProperties(c *call) (any, error) {
	id, _ := strconv.Atoi(c.r.PathValue("id"))
	n := c.commentByID(id)
	if n == nil {
		return nil, fail(404, "Can not find a comment for the id: %s.", c.r.PathValue("id"))
	}
	return c.serveProperties(&n.properties)
}

func worklogProperties(c *call, is *issue) (any, error) {
	n, err := worklogs.note(c, is)
	if err != nil {
		return nil, err
	}
	return c.serveProperties(&n.properties)
}
