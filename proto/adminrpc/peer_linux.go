package adminrpc

import (
	"fmt"
	"syscall"
)

func peerUID(fd int) string {
	cred, err := syscall.GetsockoptUcred(fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	if err != nil {
		return ""
	}
	return fmt.Sprint(cred.Uid)
}
