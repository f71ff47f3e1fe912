package conformance

import "github.com/entente-sync/entente/connectors"

const (
	whyUndeclared = "the agent does not use a feature that is not declared"
	whyBudget     = "API quotas limit how many records and edits can be synced"
)

// allCases has the cases in running order.
var allCases = []testCase{
	// connection_cases.go
	{"spec-valid", testSpec, nil, "the agent plans its work from the spec and the capabilities"},
	{"open-offline", testOpenOffline, nil, "an agent must start while its system is down"},
	{"open-misconfigured", testOpenMisconfigured, nil, "a configuration error must be reported at startup and name the setting"},
	{"check", testCheck, needs(is[connectors.Checker]()), "users verify a connection before they sync"},
	{"bad-credentials", testBadCredentials, needs(hook("BadAuth")), "an expired token must pause the connection, not open a hold for every record"},
	{"discover-stable", testDiscover, needs(is[connectors.Discoverer]()), "bindings are validated against the schema, and break if names change"},
	{"formats-declared", testFormatsDeclared, nil, "text in an unknown format cannot be converted for another system"},
	{"cancellation", testCancellation, nil, "a call that ignores cancellation delays the shutdown of the agent"},
	{"goroutine-leak", testGoroutineLeak, nil, "leaked goroutines accumulate in an agent that runs for months"},

	// listing_cases.go
	{"changes-initial", testChangesInitial, reading(), "the initial sync must see the records that already exist"},
	{"changes-complete", testChangesComplete, reading(), "a change that no page lists is lost until the next sweep"},
	{"changes-during-edits", testChangesDuringEdits, reading(), "records move within a listing while it is being read"},
	{"changes-after-restart", testChangesAfterRestart, reading(), "an agent may restart between any two pages"},
	{"scan-complete", testScanComplete, reading(), "a sweep treats a record that a scan omits as possibly deleted"},
	{"scan-during-edits", testScanDuringEdits, reading(), "users keep working during a sweep"},
	{"scan-no-side-effects", testScanNoSideEffects, reading(), "a sweep must not consume the changes that the agent has not read yet"},
	{"item-record", testItemRecord, reading(), "the agent uses an item's record instead of reading it"},
	{"item-summary", testItemSummary, reading(), "the agent does not read a record whose summary fails the match"},
	{"time-ranges", testTimeRanges, reading(declares("TimeRanges")), "a record that neither the past nor the changes list is not shared"},
	{"ack", testAck, reading(is[connectors.Acker]()), "the system may discard only the changes that the agent has stored"},
	{"cursor-malformed", testCursorMalformed, needs(isSource), "a malformed cursor must cause a rescan, not a silent gap"},
	{"cursor-expired", testCursorExpired, reading(hook("ExpireCursors")), "an expired cursor must cause a rescan, not a silent gap"},

	// read_cases.go
	{"unknown-key", testUnknownKey, nil, "a missing record must be distinguishable from an outage"},
	{"record-complete", testRecordComplete, reading(), "a missing field counts as unknown and is never synced"},
	{"read-batch", testReadBatch, reading(), "the agent matches results to keys by position"},
	{"selection", testSelection, reading(), "data that was left out must not look empty or deleted"},
	{"restricted", testRestricted, reading(user("Restrict")), "a confidential record must not leave the company by default"},
	{"revision-stable", testRevision, reading(declares("Revisions")), "the agent skips records whose revision is unchanged"},
	{"undeclared-revisions", testUndeclaredRevisions, reading(lacks("Revisions")), whyUndeclared},
	{"clock", testClock, reading(is[connectors.Clocked]()), "edit times from different systems are compared"},

	// write_cases.go
	{"read-own-write", testReadOwnWrite, writing(), "the agent recognizes echoes by reading back its writes"},
	{"only-named-fields", testOnlyNamedFields, writing(field("Enum")), "a write of one field must not undo an edit of another"},
	{"update-idempotent", testUpdateIdempotent, writing(), "an update may be repeated after a crash"},
	{"write-batch", testWriteBatch, writing(), "the agent matches results to writes by position, and one bad record must not block the rest"},
	{"write-record", testWriteRecord, needs(isSink, isSource), "the agent uses a write's record instead of reading it back"},
	{"dry-run", testDryRun, writing(isSource, is[connectors.DryRunner]()), "a dry run must predict rejections without writing anything"},
	{"write-revision", testWriteRevision, writing(declares("WriteRevision")), "the receipt proves that a read-back shows only the connector's write"},
	{"undeclared-write-revision", testUndeclaredWriteRevision, needs(isSink, lacks("WriteRevision")), whyUndeclared},
	{"conditional-conflict", testConditional, writing(declares("Conditional")), "only the system can detect an edit between the agent's read and its write"},
	{"undeclared-conditional", testUndeclaredConditional, writing(declares("Revisions"), lacks("Conditional")), whyUndeclared},
	{"find-created", testFindCreated, writing(declares("Correlation")), "after an ambiguous create, the agent looks for the record instead of creating a duplicate"},
	{"find-exact", testFindExact, needs(isSink, declares("Correlation")), "a record that is mistaken for another is overwritten"},
	{"idempotent-create", testIdempotentCreate, writing(declares("IdempotentCreate")), "the agent repeats an ambiguous create without waiting for it"},
	{"undeclared-correlation", testUndeclaredCorrelation, needs(isSink, is[connectors.Finder](), lacks("Correlation")), whyUndeclared},
	{"unknown-enum-value", testUnknownEnumValue, writing(field("Enum")), "if the error does not name the field, the agent opens a hold for the whole record"},
	{"create-in-any-status", testCreateInAnyStatus, writing(field("Enum")), "the agent retries a rejected create without its status only if the error names that field"},
	{"unknown-field", testUnknownField, needs(isSink), "a write that is silently dropped looks applied"},

	// scope_cases.go
	{"scope-enforced", testScopeEnforced, needs(hasOutside, canWrite), "a partner must never reach the records of another customer"},
	{"several-objects", testSeveralObjects, needs(isSource, isSink, hook("Other")), "one connection serves many bindings"},

	// history_cases.go
	{"history-complete", testHistory, reading(hasHistory), "the history provides edit times, and proves which value a write replaced"},
	{"history-actors", testHistoryActors, reading(isSink, hasHistory, twoAccounts, user("Edit")), "the actor distinguishes the connector's writes from users' edits"},
	{"undeclared-history", testUndeclaredHistory, reading(lacks("History")), whyUndeclared},

	// text_cases.go
	{"text-unicode", testTextUnicode, writing(), "a text that changes in a round trip looks like an edit"},
	{"text-large", testTextLarge, writing(field("Long")), "a truncated text would be synced back to its origin"},
	{"text-markup", testTextMarkup, writing(field("Long")), "a system's rewriting of white space and markup must be declared or undone"},
	{"text-limits", testTextLimits, writing(), "the agent shortens texts to the declared limits, which must therefore be accepted"},
	{"text-limits-multibyte", testTextLimitsMultibyte, writing(), "a limit in bytes that is declared in characters would reject or truncate non-ASCII text"},

	// value_cases.go
	{"set-replace", testSetReplace, writing(field("Set")), "an element that is missing from the read-back looks as if a user removed it"},
	{"delta-set", testDeltaSet, writing(field("Set"), setDeltas), "a label that a user adds during the connector's write must be kept"},
	{"delta-number", testDeltaNumber, writing(field("Number"), numberDeltas), "a quantity that a user subtracts during the connector's write must not be restored"},
	{"delta-repeated", testRepeatedDelta, writing(field("Number"), numberDeltas, idempotentDeltas), "a delta that is repeated after a lost response must count once"},
	{"undeclared-delta", testUndeclaredDelta, needs(isSink, field("Set"), not(setDeltas, "Deltas lists Fields.Set")), "a delta that is silently dropped is a lost edit"},
	{"person", testPerson, writing(field("Person")), "people are mapped between systems by the text in a person field"},

	// delete_cases.go
	{"delete", testDelete, writing(declares("Deletes")), "the agent repeats a delete if the record can still be read"},
	{"undeclared-delete", testUndeclaredDelete, writing(lacks("Deletes")), whyUndeclared},
	{"delete-evidence", testDeleteEvidence, reading(declares("DeleteEvidence"), deletable), "a deletion is synced only on positive evidence"},
	{"undeclared-delete-evidence", testUndeclaredDeleteEvidence, reading(lacks("DeleteEvidence"), deletable), "a missing record is not proof of a deletion"},

	// move_cases.go
	{"moved-out", testMovedOut, reading(user("MoveOut")), "partners must be notified when their edits no longer reach a record"},
	{"moved-back", testMovedBack, reading(user("MoveOut"), user("MoveBack")), "a record that is back in the scope syncs with the next poll"},
	{"merged", testMerged, reading(user("Merge"), user("Comment")), "the comments of a merged record must not be shared twice"},

	// quiet_cases.go
	{"quiet-write", testQuietWrite, writing(), "a backfill sets Write.Quiet for every system but a table"},
	{"quiet-no-notifications", testQuietNoNotifications, writing(hook("Notifications")), "the plan of a backfill warns only of writes that are not declared Quiet"},

	// link_cases.go
	{"link-no-side-effects", testLinkNoSideEffects, writing(isLinker), "a link that changes a field or adds a comment would be synced as an edit"},
	{"pair-key", testPairKey, reading(isSink, is[connectors.PairKeyWriter]()), "after a restore, the agent finds a link that a person made by its pair key"},
	{"link-replaced", testLinkReplaced, writing(isLinker, hook("Links")), "the agent repeats SetLink after errors and restarts"},
	{"link-hostile-text", testLinkHostileText, writing(isLinker, hook("Links")), "the number and the URL of a link come from another company"},
	{"link-scope-enforced", testLinkScopeEnforced, writing(isLinker, hasOutside), "a partner must never reach the records of another customer"},

	// comment_cases.go
	{"comment-add", testCommentAdd, writing(addsComments), "each comment must be synced exactly once"},
	{"comment-order", testCommentOrder, writing(addsComments), "comments of the same second must keep their order at the partner"},
	{"comment-authors", testCommentAuthors, writing(addsComments, twoAccounts, user("Comment")), "the connector's own comments must not be synced back as new ones"},
	{"comment-internal", testCommentInternal, writing(addsComments, internalComments), "an internal note that reaches a partner cannot be recalled"},
	{"undeclared-comment-internal", testUndeclaredInternal, writing(addsComments, not(internalComments, "comments can be internal")), "an internal note would become public"},
	{"comment-correlation", testCommentCorrelation, reading(isSink, addsComments, correlatedComments), "the agent finds its own notes by their keys, and would otherwise repeat them"},
	{"undeclared-comment-correlation", testUndeclaredCommentCorrelation, reading(isSink, addsComments, inProcess, not(correlatedComments, "comments declare Correlation")), whyUndeclared},
	{"worklog-add", testWorklogAdd, writing(addsWorklogs), "time that is logged twice is billed twice"},
	{"worklog-day", testWorklogDay, writing(addsWorklogs), "work is billed by the day on which it was done"},
	{"worklog-authors", testWorklogAuthors, writing(addsWorklogs, twoAccounts, user("AddWorklog")), "the connector's own worklogs must not be synced back as new ones"},

	// entry_cases.go
	{"entry-fields", testEntryFields, writing(field("Entries")), "the entries of a connector's own collection are synced by their fields"},
	{"entry-listed", testEntryListed, reading(isSink, someCollection("the object cannot add entries", canAdd), listsNewEntries), "a new entry is synced only if its record is listed"},
	{"entry-update", testEntryUpdate, writing(someCollection("the object cannot update entries", canUpdate)), "an edit must reach the copy of the edited entry and no other"},
	{"entry-delete", testEntryDelete, writing(someCollection("the object cannot delete entries", canDelete)), "a deletion must remove the copy of the deleted entry and no other"},
	{"entry-change-listed", testEntryChangeListed, reading(isSink, someCollection("the object cannot change entries", canChange)), "an edited or deleted entry is synced only if its record is listed"},
	{"collection-complete", testCollectionComplete, writing(someCollection("no collection is Complete", isComplete), user("DeleteEntry")), "an entry that is missing from a complete collection is deleted everywhere"},
	{"undeclared-entry-add", testUndeclaredAdd, writing(), whyUndeclared},
	{"undeclared-entry-update", testUndeclaredUpdate, writing(someCollection("no collection lacks Update", cannotUpdate)), whyUndeclared},
	{"undeclared-entry-delete", testUndeclaredEntryDelete, writing(someCollection("no collection lacks Delete", cannotDelete)), whyUndeclared},

	// attachment_cases.go
	{"attachment-add", testAttachmentAdd, attaches(), "each file must be synced exactly once, complete and with its name"},
	{"attachment-sizes", testAttachmentSizes, attaches(), "a large file must not be truncated"},
	{"attachment-empty", testAttachmentEmpty, attaches(), "users attach empty files too"},
	{"attachment-names", testAttachmentNames, attaches(), "a file name must never end a header or act as a path"},
	{"attachment-urls", testAttachmentURLs, attaches(), "an inline image must show its own file"},
	{"attachment-authors", testAttachmentAuthors, attaches(twoAccounts, user("Attach")), "the connector's own files must not be synced back as new ones"},
	{"attachment-internal", testAttachmentInternal, attaches(), "an internal file that reaches a partner cannot be recalled"},
	{"attachment-incomplete", testAttachmentIncomplete, attaches(), "a truncated file would be mistaken for a complete one"},
	{"attachment-lost-response", testAttachmentLostResponse, attaches(isHTTP), "a file that was attached but reported as failed is attached twice"},
	{"attachment-streamed", testAttachmentStreamed, attaches(isHTTP), "a file may be larger than the agent's memory"},

	// comment_file_cases.go
	{"comment-files", testCommentFiles, addsFiles(), "a comment must arrive as one comment, with its picture and its files"},
	{"comment-files-internal", testCommentFilesInternal, addsFiles(internalComments), "the file of an internal note must not reach a customer"},
	{"comment-files-change", testCommentFilesChange, addsFiles(), "editing a comment or withdrawing one of its files must not lose the other files"},
	{"comment-files-retry", testCommentFilesRetry, addsFiles(), "the agent repeats a failed write, which must not duplicate a file"},

	// transport_cases.go
	{"lost-response", testLostResponse, needs(isHTTP, isSink), "a write that took effect but is reported as failed is made twice"},
	{"comment-lost-response", testCommentLostResponse, writing(isHTTP, addsComments), "a comment that was added but reported as failed is added twice"},
	{"unreachable", testUnreachable, needs(isHTTP), "if an outage looks ambiguous, every write has to be verified"},
	{"throttled", testThrottled, needs(isHTTP), "systems lock accounts that ignore their rate limits"},
	{"malformed-read", testMalformedRead, reading(isHTTP), "a proxy's error page must not look like an empty system or a missing record"},
	{"malformed-write", testMalformedWrite, needs(isHTTP, isSink), "a write may have taken effect even if its response is unreadable"},

	// budget_cases.go
	{"budget-edit", testBudgetEdit, needs(isSource, isSink, hook("Calls")), whyBudget},
	{"budget-initial-load", testBudgetInitialLoad, reading(hook("Calls")), whyBudget},

	// webhook_cases.go
	{"webhook-unsigned", testWebhookUnsigned, needs(parsesWebhooks), "anyone on the internet can call the agent's webhook listener"},
	{"webhook-signed", testWebhookSigned, needs(parsesWebhooks, canWrite, hook("Webhook")), "a genuine webhook must reach its object, and a forged one must not use up the API quota"},
}
