package adminrpc

import (
	"fmt"

	"golang.org/x/sys/unix"
)

func peerUID(fd int) string {
	cred, err := unix.GetsockoptXucred(fd, unix.SOL_LOCAL, unix.LOCAL_PEERCRED)
	if err != nil {
		return ""
	}
	return fmt.Sprint(cred.Uid)
}
