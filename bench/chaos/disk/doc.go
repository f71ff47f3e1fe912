// Package disk is an in-memory file system that loses unsynced data at a simulated power loss. It
// is mounted through FUSE, so unmodified processes can use it, including memory maps. It does what
// POSIX allows and real disks rarely do:
//   - Unsynced writes are lost entirely, or only some of their sectors survive.
//   - Unsynced changes to a directory are reverted.
//   - A failed sync discards its dirty pages, and the next sync reports success.
//
// The disk can also be slow, be full, or flip a bit.
//
// It does not simulate faults of the kernel's page cache, or the SIGBUS of a sparse map on a full
// disk: the kernel reserves no space for a FUSE file, so the error appears at the sync.
package disk
