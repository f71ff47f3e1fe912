// Package redmine connects to Redmine 4.2 and later through its REST API: the
// issues of one project.
//
// # Settings
//
//	URL         root of the Redmine ("https://redmine.acme.example")
//	Credential  API key of the account that the connector works with
//	Scope       project: identifier of the project
//	Options     correlation_field: custom field for the key of a create ("Entente key")
//	            activity: what time that was spent elsewhere is booked as ("Development");
//	            without it time entries are neither read nor written
//	            parents_keep: which of priority, due_date and done_ratio an issue with
//	            children has of its own ("priority,due_date"); the administration's settings
//	            for parent tasks say "Independent of subtasks" there. Without it: none
//	            workflow: "ask" lets each read ask which statuses may come next for that
//	            issue (Redmine 5), which is all that the API tells of a workflow
//
// # What the account needs
//
// A dedicated account, not an administrator, member of the project with a role
// that has: view issues (all of them), add issues, edit issues, add notes, view
// private notes, set notes as private, edit own notes, manage subtasks (to set a
// parent), users' visibility "all" (or the members of visible projects), and the workflow
// transitions that the sync shall make;
// with the option activity also log spent time, view all of it, and edit own time logs.
// Without the right to see private notes, or everybody's time, deletions of notes or time
// entries do not travel: what is not shown may still be there. The
// administration's setting "Enable REST web service" must be on. The account's
// language must be English: refusals name fields in it. People whose account hides
// its e-mail address (a setting of theirs, on by default) are invisible as persons:
// their names show as actors, without an address, and the field assigned_to of an
// issue that is theirs is not shown.
//
// The correlation field is a custom field for issues, format text, for all
// trackers, used as a filter, and enabled for this project by name: one that is on "for
// all projects" shows only once the project has an issue. Only names and values of custom fields
// can be seen without being an administrator, not their format: they are text as
// the API shows it ("1" for yes). A field with several values is a set, and known as one
// once the project's newest issue has it.
//
// # Facts about Redmine that shape this connector (5.0.4, tried)
//
//   - updated_on shows whole seconds, while most databases keep fractions and the
//     filter ">=T" means "> T-1s"; so a listing can't be continued by (updated_on,
//     id), nor by offset while issues move. It is swept by id over the set "updated
//     since", which only grows behind the sweep (changes.go).
//   - Any update makes a journal entry, so updated_on with the last journal's id is
//     a revision. Listings don't show journals: references carry no revision.
//   - There is no condition on a write that the API lets us use (lock_version is
//     accepted, but never shown), and a write's answer is empty: what a write did is
//     proven by the journal.
//   - A status that the workflow does not allow, and any field that the role or the
//     tracker closes, is dropped silently with 204. Statuses are looked at before a
//     write (allowed_statuses), everything else is read again after it.
//   - Notes can be edited since 5.0 (before: denied), time entries and files always. None
//     of it moves updated_on, and neither does deleting one, or spending time. New time
//     entries are listed apart; other changes of entries by people show when the issue is
//     read for another reason. A note that is emptied is deleted, unless its journal
//     tells of changes too.
//   - A file is uploaded first and belongs to nothing. Its token ends with the SHA-256 of
//     what arrived. Files have no visibility of their own. The administration's maximum
//     size is refused at the upload.
//   - Time is kept in hundredths of an hour, for a day; its comment takes 1024 characters.
//   - Sets can only be replaced, and nothing guards that, so a binding can send a set and
//     not receive one. History tells of them element by element.
//   - The parent of an issue may stand in another project, where this connector sees
//     nothing. An issue with children takes priority, dates and % done from them, unless
//     the administration says otherwise: writes to these fields are dropped, and what
//     Redmine computes leaves no journal entry, so it would pass for somebody's edit.
//     So an issue with children does not show them, but for the option parents_keep.
//   - Carriage returns are kept as they were sent; browsers send CRLF. Texts are read
//     with LF.
//   - An issue that is deleted or moved away is just 404: no evidence of deletion.
package redmine
