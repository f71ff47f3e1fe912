package external

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/external/child"
	connectorv1 "github.com/entente-sync/entente/proto/entente/connector/v1"
)

// Constants of the protocol; see connector.proto.
const (
	protocolVersion = 1
	announcement    = "entente-connector "
	tokenKey        = "entente-token"
	maxMessageBytes = 16 << 20
)

// exitGrace is how long a program has to exit by itself, after its input or its connection has ended.
const exitGrace = 2 * time.Second

var errStopped = errors.New("was stopped")

// program is one run of the connector's program.
type program struct {
	token, secret string
	log           *slog.Logger

	// ctx ends when the program has failed or is to stop. Its cause continues the sentence
	// "the connector's program ...". fail ends it, which kills the process.
	ctx  context.Context
	fail context.CancelCauseFunc

	ready  chan struct{} // closed when client is set
	client connectorv1.ConnectorServiceClient

	exited   chan struct{} // closed when the process is gone and the fields below are set
	exitedAt time.Time
	served   time.Duration

	announced chan string            // the rest of the line that has the port
	lastLine  atomic.Pointer[string] // of the program's output
}

// startProgram starts the program in the background.
func startProgram(env connectors.Env, o Options, secret string) *program {
	p := &program{
		token: rand.Text(), secret: secret, log: env.Log.With("connection", env.Name),
		ready: make(chan struct{}), exited: make(chan struct{}), announced: make(chan string, 1),
	}
	p.ctx, p.fail = context.WithCancelCause(context.Background())
	go func() {
		defer close(p.exited)
		p.run(env, o)
		p.exitedAt = time.Now()
		if cause := context.Cause(p.ctx); !errors.Is(cause, errStopped) {
			p.log.Warn("the connector's program has failed; it is restarted for the next call", "reason", cause)
		}
	}()
	return p
}

// run returns when p.ctx has ended and the process is gone.
func (p *program) run(env connectors.Env, o Options) {
	settings := o.Settings
	if settings == nil {
		settings = map[string]string{}
	}
	input, _ := json.Marshal(map[string]any{ // texts and numbers always encode
		"protocol": protocolVersion, "token": p.token, "url": env.URL, "username": env.Auth.Username, "secret": p.secret, "settings": settings,
	})
	process, err := child.Start(child.Config{
		Command: o.Command, Args: o.Args, Dir: env.Dir, Env: o.Env, Input: append(input, '\n'), Stdout: p.onStdout, Stderr: p.logLine,
	})
	if err != nil {
		p.fail(fmt.Errorf("cannot be started: %w", err))
		return
	}
	go func() {
		<-process.Done()
		p.fail(p.describeExit(process.Status()))
	}()
	defer func() {
		if errors.Is(context.Cause(p.ctx), errStopped) {
			process.Stop(exitGrace)
		} else {
			process.Stop(0)
		}
	}()
	timeout := time.AfterFunc(env.Timeout, func() {
		p.fail(fmt.Errorf("did not print %q and answer within %s, and was killed", announcement+"1 PORT", env.Timeout))
	})
	conn, err := p.connect()
	timeout.Stop()
	if err != nil {
		p.fail(err)
		return
	}
	defer conn.Close()
	p.client = connectorv1.NewConnectorServiceClient(conn)
	close(p.ready)
	p.log.Debug("the connector's program has started", "pid", process.PID())
	began := time.Now()
	<-p.ctx.Done()
	p.served = time.Since(began)
}

// describeExit quotes the program's last line only if it never got a call, because the line cannot have
// field values then.
func (p *program) describeExit(how string) error {
	if line := p.lastLine.Load(); line != nil && !isClosed(p.ready) {
		return fmt.Errorf("ended at its start (%s): %s", how, oneLine(*line))
	}
	return fmt.Errorf("ended (%s)", how)
}

// connect waits for the program's port, and verifies that the program checks the token.
func (p *program) connect() (*grpc.ClientConn, error) {
	var line string
	select {
	case line = <-p.announced:
	case <-p.ctx.Done():
		return nil, p.ctx.Err()
	}
	version, port, _ := strings.Cut(line, " ")
	if _, err := strconv.ParseUint(port, 10, 16); err != nil || version != strconv.Itoa(protocolVersion) {
		return nil, fmt.Errorf("printed %q, want %q", oneLine(announcement+line), announcement+"1 PORT")
	}
	var dialed atomic.Bool
	conn, err := grpc.NewClient("passthrough:///127.0.0.1:"+port,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithIdleTimeout(0), grpc.WithDisableRetry(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageBytes)), grpc.WithMaxHeaderListSize(1<<20),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			if dialed.Swap(true) { // another user's process may have the port by now
				p.failUnlessExiting(errors.New("closed its connection, and was killed"))
				return nil, net.ErrClosed
			}
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}))
	if err != nil {
		return nil, err
	}
	// A program that accepts any token would lend its credentials to every user of this machine.
	ctx := metadata.AppendToOutgoingContext(p.ctx, tokenKey, rand.Text())
	_, err = connectorv1.NewConnectorServiceClient(conn).Describe(ctx, &connectorv1.DescribeRequest{})
	switch status.Code(err) {
	case codes.Unauthenticated:
		return conn, nil
	case codes.Unavailable:
		p.failUnlessExiting(fmt.Errorf("does not serve gRPC on the port that it printed: %s", p.clean(status.Convert(err).Message())))
	}
	_ = conn.Close() // it has not failed before
	return nil, fmt.Errorf("answered a wrong %s with the status %s, want Unauthenticated", tokenKey, status.Code(err))
}

// failUnlessExiting waits for the process's exit status, which explains more than a lost connection.
func (p *program) failUnlessExiting(cause error) {
	select {
	case <-p.ctx.Done():
	case <-time.After(exitGrace):
		p.fail(cause)
	}
}

// stop asks the program to exit, and waits until it is gone.
func (p *program) stop() {
	p.fail(errStopped)
	<-p.exited
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func (p *program) onStdout(line string) {
	if rest, ok := strings.CutPrefix(line, announcement); ok {
		select {
		case p.announced <- strings.TrimSpace(rest):
			return
		default:
		}
	}
	p.logLine(line)
}

func (p *program) logLine(line string) {
	if line = p.redact(line); strings.TrimSpace(line) != "" {
		p.lastLine.Store(&line)
		p.log.Info("output of the connector's program", "line", line)
	}
}

// redact masks the token and each line of the secret.
func (p *program) redact(text string) string {
	for secret := range strings.Lines(p.token + "\n" + p.secret) {
		if secret = strings.TrimSpace(secret); secret != "" {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return text
}

// clean makes a text from the program fit for an error message.
func (p *program) clean(text string) string { return oneLine(p.redact(text)) }

// oneLine replaces control characters, and keeps at most 300 bytes.
func oneLine(text string) string {
	const maxBytes = 300
	if len(text) > maxBytes {
		text = strings.ToValidUTF8(text[:maxBytes], "") + "..."
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}
