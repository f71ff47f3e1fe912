package admin

// Codes of an agent's problems. "entente explain" describes each. A problem may also have the code of a hold,
// of a pact's notice, of a hub's refusal, or "system." and the class of a connector's error.
const (
	CodeEngineFailed        = "agent.stopped"
	CodeEngineStalled       = "agent.stalled"
	CodeNotResponding       = "agent.not_responding" // reported by the caller
	CodeHubDisconnected     = "agent.hub_unreachable"
	CodeHubOutdated         = "agent.hub_outdated"
	CodeHubSilent           = "agent.hub_silent"
	CodeCertificateExpiring = "agent.certificate_expiring"
	CodeCertificateExpired  = "agent.certificate_expired"
	CodeClockSkew           = "clock.skew"
	CodeConfigRejected      = "config.rejected"
	CodeRecoveryFile        = "backup.recovery_file"
	CodeBackupFailed        = "backup.overdue"
	CodeBackupLocal         = "backup.local_only"
	CodeNotificationFailed  = "notification.failed"

	CodeNoPact        = "pact.none"
	CodeNoBinding     = "binding.none"
	CodeOutdatedRules = "binding.outdated"
	CodeNoOrderHolds  = "binding.no_order_holds"
	CodeProposal      = "pact.proposal"
	CodeOwnProposal   = "pact.proposed"
	CodeInvited       = "pact.invited"
	CodeMemberGone    = "pact.member_gone"
	CodeRemoved       = "pact.removed"
	CodePactRefused   = "pact.refused"
	CodeReseeding     = "pact.reseeding"
	CodeOpsDelayed    = "pact.send_delayed"
	CodeFeedBehind    = "feed.behind"
	CodeKeyMissing    = "key.missing"
	CodeOverLimit     = "op.over_limit"
	CodeConflictsOpen = "conflict.open"

	CodePartnerOutdated   = "partner.outdated"
	CodePartnerOffline    = "partner.offline"
	CodePartnerNotSyncing = "partner.not_syncing"
	CodePartnerPaused     = "partner.paused"

	CodeOwnerUnknown    = "system.owner_unknown"
	CodeOtherTenant     = "system.other_tenant"
	CodeAuthFailed      = "system.unauthenticated"
	CodeSystemStopped   = "system.stopped"
	CodeSystemPaused    = "system.paused"
	CodeSystemSlow      = "system.slow"
	CodeSystemWarning   = "system.needs_change"
	CodeEntriesHidden   = "system.hidden_entries"
	CodeRowsHidden      = "system.hidden_rows"
	CodeFieldMissing    = "field.missing"
	CodeQuotaLow        = "system.quota_low"
	CodeFirstLoad       = "job.first_load"
	CodeJobRunning      = "job.in_progress"
	CodeSetupUnfinished = "setup.unfinished"

	CodeVerifyDifferent  = "verify.different"
	CodeVerifyUnreadable = "verify.unreadable"

	CodeWebhookDeleting     = "webhook.deleting"
	CodeWebhookLeft         = "webhook.left"
	CodeWebhookUnregistered = "webhook.unregistered"
)
