package admin

// Codes of an agent's problems. "entente explain" describes each.
const (
	CodeEngineFailed    = "agent.stopped"
	CodeEngineStalled   = "agent.stalled"
	CodeHubDisconnected = "agent.hub_unreachable"
	CodeHubSilent       = "agent.hub_silent"
	CodePactRefused     = "pact.refused"
	CodeReseeding       = "pact.reseeding"
	CodeOpsDelayed      = "pact.send_delayed"
	CodeFeedBehind      = "feed.behind"
	CodeAuthFailed      = "system.unauthenticated"
	CodePollFailed      = "poll.failed"
	CodePollOverdue     = "poll.overdue"
	CodeKeyMissing      = "key.missing"
	CodeSystemStopped   = "system.stopped"
	CodeConfigRejected  = "config.rejected"
	CodePactNotice      = "pact.notice"
	CodeFeedAlarm       = "feed.alarm"
	CodeCopiesDiffer    = "failover.copies_differ"
	CodeWebhookDeleting = "webhook.deleting"
	CodeWebhookLeft     = "webhook.left"
)
