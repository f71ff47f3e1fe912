package doctor

import (
	"cmp"
	"context"
	"crypto/x509"
	"os"

	hubadmin "github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/cluster"
	hubconfig "github.com/entente-sync/entente/hub/config"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/problem"
)

// hubChecks names the check under which a problem of the hub is shown. The others belong to "sync".
var hubChecks = map[string]string{
	"leader.none": "net", "member.no_response": "net", "hub.certificate": "tls", "enroll.no_authority": "tls", "hub.clock": "clock",
	"hub.disk_low": "store", "hub.disk_filling": "store", "hub.disk_stalled": "store",
}

// checkHubNode tests the connections to the other nodes, and shows the hub's list of problems. Only for a
// stopped node does it look at the certificate and the disk itself.
func (d *doctor) checkHubNode(ctx context.Context, h *hubconfig.Hub) {
	var self identity.Node
	// A node has no certificate before its first start.
	text, _ := os.ReadFile(h.Config.CertificateFile)
	chain, noCertificate := authority.ParseCertificates(text)
	if noCertificate == nil {
		self, _ = identity.NodeFromCertificate(chain[0]) // without a name, all peers are checked
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(h.Config.CA)
	for _, p := range h.Config.Peers {
		if p.Name != cluster.BaseName(self.Name) && p.NodeAddress != "" {
			d.checkEndpoint(ctx, &endpoint{subject: "node " + p.Name, address: p.NodeAddress, who: problem.HubOperator, roots: roots, nodePort: true})
		}
	}
	if status, err := hubadmin.NewClient(h.Config.AdminSocket).GetHubStatus(ctx, &adminv1.GetHubStatusRequest{}); err == nil {
		d.pass("store", h.Config.Dir, "is in use by the running node")
		d.showHubProblems(status.Problems)
		return
	}
	if noCertificate == nil {
		d.checkExpiry("this node", chain[0], problem.HubOperator, "start the node, which renews it; if the intermediate CA expires too, run: entente hub cert renew")
	}
	if d.wants("store") {
		d.checkFreeSpace(h.Config.Dir, h.Config.NeededBytes())
		d.pass("store", h.Config.Dir, "is not in use; no node responds on %s", h.Config.AdminSocket)
	}
	if d.wants("sync") {
		d.add("sync", "hub", problem.Skipped, problem.HubOperator, "start the node", "only a running node reports the hub's problems")
	}
}

func (d *doctor) showHubProblems(list []*adminv1.Problem) {
	for _, p := range list {
		if check := cmp.Or(hubChecks[p.Code], "sync"); d.wants(check) {
			d.add(check, p.Code, p.Severity, problem.HubOperator, remedyOf(p), "%s", p.Message)
		}
	}
	if !problem.NeedsAction(list) {
		d.pass("sync", "hub", "is healthy")
	}
}
