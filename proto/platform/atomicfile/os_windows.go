package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/windows"
)

// SyncDir makes the creations, renames and removals in a directory durable. It does nothing on a file
// system that cannot flush a directory.
func SyncDir(path string) error {
	// Flushing needs write access, which os.Open does not request.
	dir, err := os.OpenFile(path, os.O_WRONLY|windows.O_FILE_FLAG_BACKUP_SEMANTICS, 0)
	if err != nil {
		return err
	}
	if err = dir.Sync(); errors.Is(err, windows.ERROR_INVALID_FUNCTION) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}
	return errors.Join(err, dir.Close())
}

// Rename is os.Rename, but retries for two seconds while another process has one of the files open,
// as virus scanners and entente's own commands briefly do.
func Rename(from, to string) error {
	for deadline := time.Now().Add(2 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		err := os.Rename(from, to)
		inUse := errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_ACCESS_DENIED)
		if !inUse || time.Now().After(deadline) {
			return err
		}
	}
}

// MakePrivateDir creates a directory and its parents. Windows ignores file modes, so it also gives
// the directory an access list for only this user, the system and administrators, which its files
// inherit. It keeps a list that already inherits nothing, because that may admit a service.
func MakePrivateDir(path string) error {
	if err := MakeDirs(path); err != nil {
		return err
	}
	if err := restrict(path); err != nil {
		return &os.PathError{Op: "restrict access to", Path: path, Err: err}
	}
	return nil
}

func restrict(path string) error {
	current, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return err
	}
	if control, _, err := current.Control(); err == nil && control&windows.SE_DACL_PROTECTED != 0 {
		return nil
	}
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return err
	}
	private, err := windows.SecurityDescriptorFromString("D:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;FA;;;" + user.User.Sid.String() + ")")
	if err != nil {
		return err
	}
	list, _, err := private.DACL()
	if err != nil {
		return err
	}
	return windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT,
		windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, list, nil)
}

// Owner returns -1, because Windows has no numeric user IDs.
func Owner(fs.FileInfo) int { return -1 }

// CopyOwner does nothing: a new file inherits the access list of its directory.
func CopyOwner(*os.File, fs.FileInfo) {}
