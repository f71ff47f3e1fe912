package caldav

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/event"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// The agent puts a new event under a name that has its correlation key. A server may list it under another:
// DavMail uses Exchange's item ID, and with the Graph API does not even say so in the header Location. The
// event is then found by its UID, and Env.State links the server's name to the correlation key.

// creation describes an event that the agent has created, or tried to.
type creation struct {
	Correlation string `json:"correlation"`
	// UID is the one that was written. The server may have replaced it.
	UID string `json:"uid"`
	// Key is the server's name, once it is known.
	Key connectors.Key `json:"key,omitempty"`
}

func creationOf(w connectors.Write) creation {
	return creation{Correlation: w.Correlation, UID: cmp.Or(w.Fields[event.UID].AsText(), w.Correlation)}
}

// attemptKey and nameKey return the keys of a creation in Env.State.
func (c *calendar) attemptKey(correlation string) string {
	return "caldav-create-" + digest(c.id, correlation)
}

func (c *calendar) nameKey(key connectors.Key) string {
	return "caldav-name-" + digest(c.id, string(key))
}

// loadCreation returns the zero creation if there is none.
func (c *calendar) loadCreation(key string) (created creation, err error) {
	stored, err := c.env.State.Get(key)
	if err != nil {
		return created, c.stateError(err)
	}
	if json.Unmarshal(stored, &created) != nil {
		return creation{}, nil
	}
	return created, nil
}

// store puts a creation or a snapshot into Env.State.
func (c *calendar) store(key string, v any) error {
	if err := connectors.StoreJSON(c.env.State, key, v); err != nil {
		return c.stateError(err)
	}
	return nil
}

// forget removes a creation, under both of its keys.
func (c *calendar) forget(key string) {
	created, _ := c.loadCreation(key) // a leftover is only checked against the server once more
	if created.Correlation != "" {
		_ = c.env.State.Set(c.attemptKey(created.Correlation), nil)
		_ = c.env.State.Set(key, nil)
	}
}

// beginCreate returns the key of the event if an earlier attempt has created it. Otherwise it notes the
// attempt, unless the server is known to keep names. Neither Google nor DavMail checks If-None-Match.
func (c *calendar) beginCreate(ctx context.Context, created creation) (connectors.Key, error) {
	if c.keepsNames.Load() {
		return "", nil
	}
	earlier, err := c.loadCreation(c.attemptKey(created.Correlation))
	if err != nil {
		return "", err
	}
	if earlier.Correlation != "" {
		keys, err := c.Find(ctx, created.Correlation)
		if err != nil || len(keys) > 0 {
			return cmp.Or(keys...), err
		}
	}
	return "", c.store(c.attemptKey(created.Correlation), created)
}

// nameCreated gives the successful creates among results the keys under which the server lists them. If that
// fails, their outcome is ambiguous, and the agent calls Find.
func (c *calendar) nameCreated(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) {
	var all report
	for i, w := range ws {
		r := &results[i]
		if w.Kind != connectors.WriteCreate || r.Err != nil {
			continue
		}
		var err error
		if r.Key == keyFor(w.Correlation) && !c.keepsNames.Load() {
			var listed connectors.Key
			listed, err = c.listedName(ctx, creationOf(w), &all)
			r.Key = cmp.Or(listed, r.Key)
		}
		if err == nil {
			err = c.noteName(creationOf(w), r.Key)
		}
		if err != nil {
			*r = connectors.WriteResult{Err: &connectors.Error{Class: connectors.ClassAmbiguous, System: c.env.Name, Op: "find the new event", Err: err}}
			continue
		}
		c.recent.addWrite(r.Key)
	}
}

// noteName stores the name of an event that exists.
func (c *calendar) noteName(created creation, key connectors.Key) error {
	if key == keyFor(created.Correlation) {
		c.forget(c.attemptKey(created.Correlation))
		return nil
	}
	created.Key = key
	if err := c.store(c.nameKey(key), created); err != nil {
		return err
	}
	return c.store(c.attemptKey(created.Correlation), created)
}

// listedName returns the name under which the calendar lists a created event, or "". all caches its listing.
func (c *calendar) listedName(ctx context.Context, created creation, all *report) (connectors.Key, error) {
	path, err := c.path.Get(ctx, c.locate)
	if err != nil {
		return "", err
	}
	if all.members == nil {
		if *all, err = c.listAll(ctx, path); err != nil {
			return "", err
		}
	}
	own := keyFor(created.Correlation)
	if _, listed := all.members[own]; listed {
		c.keepsNames.Store(true)
		return own, nil
	}
	// If the agent's name is an alias, it leads to the ETag and to the UID as the server has stored it.
	alias, uid := c.fetchOne(ctx, own), created.UID
	if _, fields, err := c.parse(own, alias); err == nil {
		uid = fields[event.UID].AsText()
	} else if !httpx.IsNotFound(err) && !httpx.IsInvalid(err) {
		return "", err
	}
	var likely []connectors.Key
	for key, m := range all.members {
		if m.etag == alias.ETag && alias.err == nil || key == connectors.Key(uid+".ics") {
			likely = append(likely, key)
		}
	}
	if key, err := c.withUID(ctx, path, likely, uid); err != nil || key != "" {
		return key, err
	}
	candidates, err := c.queryUID(ctx, path, uid)
	if isRefusal(err) {
		candidates, err = slices.Collect(maps.Keys(all.members)), nil
	}
	if err != nil {
		return "", err
	}
	return c.withUID(ctx, path, candidates, uid)
}

// queryUID returns the members that have a UID (RFC 4791, section 7.8.6). A server may return others too.
func (c *calendar) queryUID(ctx context.Context, path, uid string) (keys []connectors.Key, err error) {
	status, err := c.multistatus(ctx, opRead, "REPORT", path, "1", `<C:calendar-query xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav">`+
		`<prop><getetag/></prop><C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="VEVENT"><C:prop-filter name="UID">`+
		`<C:text-match collation="i;octet">`+escapeXML(uid)+`</C:text-match></C:prop-filter></C:comp-filter></C:comp-filter></C:filter></C:calendar-query>`)
	if err != nil {
		return nil, err
	}
	for _, r := range status.Responses {
		if key := r.member(path); key != "" {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// withUID returns the first of the members that has a UID, or "".
func (c *calendar) withUID(ctx context.Context, path string, keys []connectors.Key, uid string) (connectors.Key, error) {
	for chunk := range slices.Chunk(slices.Sorted(slices.Values(keys)), readBatch) {
		found, err := c.multiget(ctx, path, chunk)
		if err != nil {
			return "", err
		}
		for _, key := range chunk {
			if _, fields, err := c.parse(key, found[key]); err == nil && fields[event.UID].AsText() == uid {
				return key, nil
			}
		}
	}
	return "", nil
}

// Find looks for the event that was created with a correlation key.
func (c *calendar) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	if !schema.IsCorrelation(correlation) {
		return nil, nil
	}
	created, err := c.loadCreation(c.attemptKey(correlation))
	if err != nil {
		return nil, err
	}
	if created.Correlation != "" && created.Key == "" {
		if created.Key, err = c.listedName(ctx, created, new(report)); err != nil {
			return nil, c.missingCalendar(opRead, err)
		}
		if created.Key != "" {
			if err := c.noteName(created, created.Key); err != nil {
				return nil, err
			}
		}
	}
	key := cmp.Or(created.Key, keyFor(correlation))
	switch err := c.fetchOne(ctx, key).err; connectors.ClassOf(err) {
	case "":
		return []connectors.Key{key}, nil
	case connectors.ClassNotFound:
		return nil, nil
	default:
		return nil, err
	}
}
