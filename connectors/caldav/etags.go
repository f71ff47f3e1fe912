package caldav

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
)

const (
	// etagsToken starts the tokens that the connector makes for a server without sync tokens.
	etagsToken = "entente-etags:"
	// ctagTrust is how long an unchanged CTag saves a listing.
	ctagTrust = 10 * time.Minute
	// keptSerials is for how many snapshots a removed member is remembered.
	keptSerials = 1000
)

// etags stands in for the sync tokens of a server that has none.
type etags struct {
	mu       sync.Mutex
	snapshot *snapshot // nil until it is loaded
	// ctag is the calendar's CTag from before the last listing, which began at listed.
	// https://github.com/apple/ccs-calendarserver/blob/master/doc/Extensions/caldav-ctag.txt
	ctag   string
	listed time.Time
}

// snapshot is the last listing, as it is kept in Env.State. A token names its epoch and serial. If it is
// lost, tokens expire, and events that were deleted meanwhile are held instead.
type snapshot struct {
	Epoch   string                     `json:"epoch"`
	Path    string                     `json:"path"`
	Serial  int                        `json:"serial"`
	Members map[connectors.Key]version `json:"members"`
}

// version is the state of a member, and the serial of the snapshot that first had it.
type version struct {
	ETag   string `json:"etag,omitempty"`
	Serial int    `json:"serial"`
	// Removed means that the member does not exist. Unlisted means that it did when it left the listing, as an
	// event does that has become older than DavMail's caldavPastDelay.
	Removed  bool `json:"removed,omitempty"`
	Unlisted bool `json:"unlisted,omitempty"`
}

// listETags lists all members with a PROPFIND (RFC 4918, section 9.1).
func (c *calendar) listETags(ctx context.Context, path string) (report, error) {
	status, err := c.multistatus(ctx, opList, "PROPFIND", path, "1", `<propfind xmlns="DAV:"><prop><getetag/><resourcetype/></prop></propfind>`)
	if err != nil {
		return report{}, err
	}
	out := report{members: map[connectors.Key]member{}}
	for _, r := range status.Responses {
		if statusCode(r.Status) == http.StatusInsufficientStorage {
			return report{}, c.Temporary(opList, "the server lists only a part of the calendar")
		}
		if key, found := r.member(path), r.props(); key != "" && found.Calendar == nil && statusCode(r.Status) != http.StatusNotFound {
			out.members[key] = member{etag: found.ETag}
		}
	}
	return out, nil
}

// compareETags is like sync, for a server without sync tokens.
func (c *calendar) compareETags(ctx context.Context, path, token string) (report, error) {
	c.etags.mu.Lock()
	defer c.etags.mu.Unlock()
	if err := c.refreshSnapshot(ctx, path); err != nil {
		return report{}, err
	}
	s := c.etags.snapshot
	prefix := etagsToken + s.Epoch + ":"
	since, err := strconv.Atoi(strings.TrimPrefix(token, prefix))
	if token != "" && (err != nil || since > s.Serial || since < s.Serial-keptSerials) {
		return report{}, cursor.Expired(c.env.Name, "the listing that the token stands for is gone, or the calendar was replaced")
	}
	out := report{members: map[connectors.Key]member{}, token: prefix + strconv.Itoa(s.Serial)}
	for key, v := range s.Members {
		if v.Serial > since && (token != "" || !v.Removed) {
			out.members[key] = member{etag: v.ETag, removed: v.Removed}
		}
	}
	return out, nil
}

// refreshSnapshot lists the calendar, unless its CTag is unchanged, and stores the result.
func (c *calendar) refreshSnapshot(ctx context.Context, path string) error {
	e, key, now := &c.etags, "caldav-etags-"+c.id, c.env.Now()
	if e.snapshot == nil {
		stored, err := c.env.State.Get(key)
		if err != nil {
			return c.stateError(err)
		}
		if e.snapshot = new(snapshot); json.Unmarshal(stored, e.snapshot) != nil {
			e.snapshot = new(snapshot)
		}
	}
	found, err := c.propfind(ctx, path, `<getctag xmlns="http://calendarserver.org/ns/"/>`)
	if err != nil {
		return err
	}
	if found.CTag != "" && found.CTag == e.ctag && e.snapshot.Path == path && now.Sub(e.listed) < ctagTrust {
		return nil
	}
	all, err := c.listETags(ctx, path)
	if err != nil {
		return err
	}
	next, err := c.nextSnapshot(ctx, path, all)
	if err != nil {
		return err
	}
	if next.Epoch != e.snapshot.Epoch || !maps.Equal(next.Members, e.snapshot.Members) {
		if err := c.store(key, next); err != nil {
			return err
		}
		e.snapshot = next
	}
	e.ctag, e.listed = found.CTag, now
	return nil
}

// nextSnapshot applies a listing to the snapshot. A member that it lacks counts as removed only if a request for
// that member finds none either.
func (c *calendar) nextSnapshot(ctx context.Context, path string, all report) (*snapshot, error) {
	old := c.etags.snapshot
	if old.Path != path || old.isReplacedBy(all) {
		old = &snapshot{}
	}
	next := &snapshot{Epoch: cmp.Or(old.Epoch, rand.Text()), Path: path, Serial: old.Serial + 1, Members: map[connectors.Key]version{}}
	for key, v := range old.Members {
		if _, listed := all.members[key]; !listed && !v.Removed && !v.Unlisted {
			switch err := c.get(ctx, path, key).err; connectors.ClassOf(err) {
			case "":
				v.Unlisted = true
			case connectors.ClassNotFound:
				v = version{Serial: next.Serial, Removed: true}
			default:
				return nil, err
			}
		}
		if !v.Removed || v.Serial > next.Serial-keptSerials {
			next.Members[key] = v
		}
	}
	for key, m := range all.members {
		if v, known := old.Members[key]; !known || v.Removed || v.Unlisted || v.ETag != m.etag {
			next.Members[key] = version{ETag: m.etag, Serial: next.Serial}
		}
	}
	return next, nil
}

// isReplacedBy reports whether a listing has members, but none of the several that s has. A calendar that was
// created again would refuse an old sync token, so this is no evidence of deletions.
func (s *snapshot) isReplacedBy(all report) bool {
	existing := 0
	for key, v := range s.Members {
		if _, listed := all.members[key]; listed {
			return false
		}
		if !v.Removed && !v.Unlisted {
			existing++
		}
	}
	return existing > 1 && len(all.members) > 0
}

func (c *calendar) stateError(err error) error {
	return c.Unavailable(fmt.Sprintf("use the stored state of %q", c.name), "", err)
}
