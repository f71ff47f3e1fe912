package health

import (
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	// maxSilence is how long after its last report an agent counts as online, as it does for its partners.
	maxSilence = 30 * time.Second
	// upgradeGrace is how long an upgrade may leave the nodes on different versions.
	upgradeGrace = 24 * time.Hour
	// A site is listed after feedLag behind a feed. It is a warning once the site has taken nothing for that
	// long, or after maxFeedLag, which leaves a new member time to read a large pact.
	feedLag    = 5 * time.Minute
	maxFeedLag = time.Hour
)

// IsOnline reports whether an agent whose last report was at the given time counts as running.
func IsOnline(report, now time.Time) bool { return !report.IsZero() && now.Sub(report) <= maxSilence }

func noResponse(node string) finding {
	return find("member.no_response", problem.Warning, node, "node %s does not respond", node).
		fix("Start it, and check that the other nodes can reach its node port. If it exits again, replace it.", "hub", "members")
}

// memberRules leaves a node that is behind to report that itself, because only it knows the cause.
func memberRules(f *Facts) (found []finding) {
	for _, m := range f.Node.Members {
		if !m.Alive {
			found = append(found, noResponse(m.Node))
		}
	}
	if versions := slices.Compact(slices.Sorted(maps.Values(f.Versions))); len(versions) > 1 {
		found = append(found, find("member.versions", problem.Warning, "", "the nodes run different versions: %s", strings.Join(versions, ", ")).
			fix("Finish the upgrade. New features stay off until every node has them.", "hub", "members").after(upgradeGrace))
	}
	return found
}

func backupRules(f *Facts) []finding {
	const code = "backup.overdue"
	switch b := f.Backups; {
	case b.Interval == 0:
		return []finding{find("backup.unscheduled", problem.Info, "", "no backups are scheduled").
			fix("To schedule them, add a backup section to the configuration of each node.")}
	case b.LastError != nil:
		return []finding{find(code, problem.Warning, "", "the last backup failed, and is retried: %v", b.LastError).
			fix("Check the space, permissions and credentials of the destination. Save a backup manually meanwhile.")}
	case !b.Newest.Verified.IsZero() && f.Now.Sub(b.Newest.Verified) > 2*b.Interval:
		return []finding{find(code, problem.Warning, "", "the newest backup is from %s", b.Newest.Verified.UTC().Format(time.RFC3339)).
			fix("Check the leader's log and the destination. Save a backup manually meanwhile.").
			onlyAfter(10 * time.Minute)} // a node that leads again knows only the backups of its earlier term
	}
	return nil
}

func siteRules(f *Facts) (found []finding) {
	for _, site := range lists.SortedKeys(f.Reports) {
		if !IsOnline(f.Reports[site], f.Now) { // the grace period lets agents find a new leader
			found = append(found, find("site.offline", problem.Warning, string(site), "no agent of site %s is connected", site).
				fix("Ask the site to run entente status. If all sites are offline, check the load balancer and the firewall.", "hub", "agents").
				onlyAfter(maxSilence))
		}
	}
	return found
}

func inPact(f finding, pact crdt.Pact) finding {
	f.Instance, f.Pacts = string(pact), []string{string(pact)}
	return f
}

func feedRules(f *Facts) (found []finding) {
	for _, feed := range f.Feeds {
		if feed.Behind < feedLag {
			continue
		}
		p := find("site.behind", problem.Warning, string(feed.Site), "site %s is behind the feed of pact %s", feed.Site, feed.Pact).
			fix("It catches up by itself while it reads. If this lasts, ask the site to run entente status.")
		p.Since = timestamppb.New(f.Now.Add(-feed.Behind))
		if f.Now.Sub(feed.LastSent) < feedLag {
			p = p.after(maxFeedLag)
		}
		found = append(found, inPact(p, feed.Pact))
	}
	return found
}

func storageRules(f *Facts) (found []finding) {
	const code = "site.storage"
	for _, s := range f.Storage {
		switch {
		case s.Full:
			found = append(found, inPact(find(code, problem.Warning, string(s.Site), "the hub refuses the changes of site %s in pact %s because of a storage limit", s.Site, s.Pact).
				fix("The site's status names the limit. Its members raise that of a pact, and you raise limits.site_stored_bytes."), s.Pact))
		case s.Limit > 0 && s.Bytes > s.Limit/10*9:
			found = append(found, inPact(find(code, problem.Info, string(s.Site), "site %s uses more than 90%% of its storage limit in pact %s", s.Site, s.Pact).
				fix("The members raise the limit with entente sync apply, or the site shares fewer records."), s.Pact))
		}
	}
	return found
}
