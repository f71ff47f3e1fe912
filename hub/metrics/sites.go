package metrics

import (
	"crypto/x509"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// maxSites limits the values of the site label. Sites beyond it, in name order, are
// reported together as "other".
const maxSites = 200

// siteCollector reports connected agents and certificate expiry.
type siteCollector struct {
	src               Sources
	now               func() time.Time
	connected, expiry *prometheus.Desc
}

func newSiteCollector(src Sources, now func() time.Time) siteCollector {
	return siteCollector{
		src: src, now: now,
		connected: newDesc("hub_agents_connected", "Agents of the site that subscribe to a feed on this node. Use the sum over all nodes.", "site"),
		expiry: newDesc("cert_expiry_timestamp_seconds",
			"Expiry time of this node's certificate, of its CA, or the earliest among the site's connected agents.", "role", "site"),
	}
}

func (c siteCollector) Describe(out chan<- *prometheus.Desc) {
	out <- c.connected
	out <- c.expiry
}

func (c siteCollector) Collect(out chan<- prometheus.Metric) {
	if leaf := c.src.Certificate(); leaf != nil {
		out <- gauge(c.expiry, timestamp(leaf.NotAfter), "node", "")
		if root := c.rootOf(leaf); root != nil {
			out <- gauge(c.expiry, timestamp(root.NotAfter), "authority", "")
		}
	}
	agents, expiries := c.src.Agents.Connected(), c.src.Agents.CertificateExpiry()
	connected, earliest := map[string]int{}, map[string]time.Time{}
	for i, site := range c.src.Replica.State().Sites() {
		label := string(site)
		if i >= maxSites {
			label = otherLabel
		}
		connected[label] += agents[site]
		if t, ok := expiries[site]; ok && (earliest[label].IsZero() || t.Before(earliest[label])) {
			earliest[label] = t
		}
	}
	for label, n := range connected {
		out <- gauge(c.connected, float64(n), label)
	}
	for label, t := range earliest {
		out <- gauge(c.expiry, timestamp(t), "agent", label)
	}
}

// rootOf returns the CA certificate that leaf chains to, even if leaf has expired, or nil.
func (c siteCollector) rootOf(leaf *x509.Certificate) *x509.Certificate {
	for _, at := range []time.Time{c.now(), leaf.NotAfter, leaf.NotBefore} {
		chains, err := leaf.Verify(x509.VerifyOptions{Roots: c.src.Roots, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
		if err == nil {
			return chains[0][len(chains[0])-1]
		}
	}
	return nil
}
