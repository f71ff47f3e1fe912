package jira

import (
	"context"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/tenant"
)

// Jira Cloud accepts OAuth and API tokens with scopes only at Atlassian's gateway, under the site's
// cloud id. A token does not show whether it has scopes, so the site is tried first.
// https://support.atlassian.com/atlassian-account/docs/manage-api-tokens-for-your-atlassian-account/

// scopeMismatch is the gateway's message for a valid token that lacks the scope of a call. Its status is 401.
const scopeMismatch = "scope does not match"

func gatewayBase(gateway, cloudID string) string {
	return gateway + "/ex/jira/" + url.PathEscape(cloudID)
}

// route passes r to call, addressed to the site or the gateway, whichever accepts the credentials.
func (c *connection) route(ctx context.Context, r httpx.Request, call func(httpx.Request) error) error {
	if c.gateway == "" {
		return call(r)
	}
	if !c.useGateway.Load() {
		rejection := call(r)
		if connectors.ClassOf(rejection) != connectors.ClassUnauthenticated {
			return rejection
		}
		switch err := c.probeGateway(ctx); connectors.ClassOf(err) {
		case "":
			c.useGateway.Store(true)
		case connectors.ClassThrottled:
			return err
		default:
			return rejection
		}
		if r.Content != nil {
			return c.Fail(r, connectors.ClassUnavailable, "", "the token works only at Atlassian's gateway, where the upload must be repeated")
		}
	}
	id, err := c.cloudID.Get(ctx, c.loadCloudID)
	if err != nil {
		return err
	}
	r.Path = gatewayBase(c.gateway, id) + "/" + strings.TrimLeft(r.Path, "/")
	return call(r)
}

// probeGateway returns nil if the gateway knows the credentials. Only those of a Cloud site are sent there.
func (c *connection) probeGateway(ctx context.Context) error {
	id, err := c.cloudID.Get(ctx, c.loadCloudID)
	if err != nil {
		return err
	}
	r := httpx.Get("read the account", gatewayBase(c.gateway, id)+"/"+c.apiPath+"myself", nil)
	if err := c.Send(ctx, r); !httpx.IsDenied(err) {
		return err
	}
	return nil // the token is valid and lacks a scope, which the call itself will report
}

// Tenant implements connectors.TenantReader. Data Center has no tenants.
func (c *connection) Tenant(ctx context.Context) (connectors.Tenant, error) {
	if !c.cloud {
		return connectors.Tenant{}, nil
	}
	site, err := url.Parse(c.siteURL)
	if err != nil {
		return connectors.Tenant{}, c.env.BadSetting("url", "want the address of Jira")
	}
	id := connectors.Settings[Options](c.env.Options).CloudID
	if id == "" {
		if id, err = c.readCloudID(ctx); err != nil {
			return connectors.Tenant{}, err
		}
	}
	if id == "" { // no permission would help, and the address still selects the site
		return tenant.Stored(c.env.State)
	}
	return connectors.Tenant{ID: id, Name: site.Hostname()}, nil
}

// cloudIDRequest needs no credentials.
var cloudIDRequest = httpx.Request{Op: "look up the cloud id", Path: "_edge/tenant_info", NoAuth: true}

// readCloudID asks the site for its id. It returns "" if the site answers without an id.
func (c *connection) readCloudID(ctx context.Context) (string, error) {
	var info struct{ CloudID string }
	_, err := c.JSON(ctx, cloudIDRequest, &info)
	if class := connectors.ClassOf(err); class == connectors.ClassUnavailable || class == connectors.ClassThrottled {
		return "", err
	}
	return info.CloudID, nil
}

// loadCloudID is like readCloudID, but fails without an id.
func (c *connection) loadCloudID(ctx context.Context) (string, error) {
	id, err := c.readCloudID(ctx)
	if err == nil && id == "" { // must not look like a missing or forbidden issue
		err = c.Fail(cloudIDRequest, connectors.ClassUnavailable, "options.cloud_id", "Jira does not report its cloud id; check the address and the deployment, or set the id")
	}
	return id, err
}
