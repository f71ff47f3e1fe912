// Package enroll creates the credentials and the config file of a new hub node.
//
// Setup.Init creates a new hub with its first node. Setup.Join exchanges a join token
// for a certificate of an existing hub. Package cluster has the server side.
package enroll

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/proto/adminrpc"
	clusterv1 "github.com/entente-sync/entente/proto/entente/cluster/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
)

const enrollTimeout = 30 * time.Second

// Request asks a hub for a node certificate.
type Request struct {
	Token Token
	// NodeAddress and AgentAddress are where the new node will be reachable.
	NodeAddress, AgentAddress string
	// Key is the result of NewKey. It is never sent. If the response is lost, a retry
	// with the same key and token succeeds.
	Key []byte
	// CA is an optional copy of the hub's CA. If it is set, the certificate is signed
	// locally, and the hub only redeems the token.
	CA *authority.Authority
}

// NewKey returns a new private key for a node, as PEM.
func NewKey() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func parseKey(keyPEM []byte) (*ecdsa.PrivateKey, error) {
	block, _ := pem.Decode(keyPEM)
	if block == nil || block.Type != "PRIVATE KEY" {
		return nil, errors.New("node key: no PEM private key")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("node key: %w", err)
	}
	private, ok := key.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("node key: got %T, want ECDSA", key)
	}
	return private, nil
}

// Enroll sends r to the node port at address. The response always has a certificate.
func Enroll(ctx context.Context, address string, r Request) (*clusterv1.EnrollResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, enrollTimeout)
	defer cancel()
	t, roots := r.Token, x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(t.CA)) {
		return nil, fmt.Errorf("%w: no CA certificate", errToken)
	}
	key, err := parseKey(r.Key)
	if err != nil {
		return nil, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, fmt.Errorf("create certificate request: %w", err)
	}
	var signed []byte
	if r.CA != nil { // first, so that a failure does not use up the token
		if !strings.Contains(t.CA, strings.TrimSpace(string(r.CA.CertPEM()))) {
			return nil, fmt.Errorf("the CA does not belong to hub %s; the token was not used", t.Hub)
		}
		if signed, err = r.CA.Sign(key.Public(), identity.Node{Hub: t.Hub, Name: t.Node}, Hosts(r.NodeAddress, r.AgentAddress)...); err != nil {
			return nil, fmt.Errorf("sign the certificate: %w; the token was not used", err)
		}
	}
	client := adminrpc.Bind(adminrpc.NewClientWithDialer(func(ctx context.Context) (net.Conn, error) {
		return transport.DialEnroll(ctx, address, t.Hub, roots)
	}), clusterv1.NewEnrollServiceClient)
	resp, err := client.Enroll(ctx, &clusterv1.EnrollRequest{
		TokenId: t.ID, TokenSecret: t.Secret, Node: t.Node, NodeAddress: r.NodeAddress, AgentAddress: r.AgentAddress,
		CertificateRequest: csr, CallerSigns: r.CA != nil,
	})
	if err != nil {
		return nil, fmt.Errorf("enroll at %s: %w", address, err)
	}
	if r.CA != nil {
		resp.Certificate = signed
	}
	return resp, nil
}

// Hosts returns the host of each host:port address, skipping malformed ones.
func Hosts(addresses ...string) (hosts []string) {
	for _, address := range addresses {
		if host, _, err := net.SplitHostPort(address); err == nil {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
