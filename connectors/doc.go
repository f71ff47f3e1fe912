// Package connectors defines the interfaces between an agent and the business systems that it
// syncs. Other packages call these interfaces the connector port. A connector translates one
// vendor's API into records, listings and writes. It does not deal with hubs, pacts or merging.
//
// A connector exports a [Spec]. The agent calls Spec.Open once per account and gets a [Connection],
// which owns the credentials, the transport and the API quota. It then calls Connection.Object once
// per binding and gets an [Object]: one record type within one scope, such as the issues of a Jira
// project.
//
// An Object implements [Source], [Sink] or both. It may also implement [Acker], [Watcher],
// [Finder], [Downloader], [Discoverer], [Checker], [Pinger], [WriteChecker], [DryRunner], [Clocked],
// [Linker], [PairKeyWriter], [Resolver], [HeaderReader] and [WebhookRegistrar]. A Connection may implement
// [WebhookParser], [QuotaReporter], [ScopeLister] and [TenantReader].
//
// All methods are safe for concurrent use and return promptly when their context ends. Returned
// values belong to the caller. Every error wraps an [*Error], whose [Class] states whether a write
// took effect. A connector never retries a write that may have taken effect, unless the write is
// idempotent: it returns [ClassAmbiguous], and the agent reads the system to find out.
//
// The packages under kit hold the code that connectors share. Package conformance tests a connector
// against the rules in this package.
//
// It imports nothing else of connectors.
package connectors
