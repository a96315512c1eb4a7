// Package tikvgo tries TiKV's reference client for Go on Braid's test server, beside Braid's own client.
package tikvgo

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"
)

// Peer is the program that has the cluster and Braid's client of it: crates/storage/tikv/examples/tikv-peer.
type peer struct {
	t        *testing.T
	pd       string
	keyspace string
	line     sync.Mutex
	input    io.WriteCloser
	answers  *bufio.Reader
}

// StartPeer starts a cluster of three stores, with regions that begin with these keys.
func startPeer(t *testing.T, splitAt ...string) *peer {
	t.Helper()
	return start(t, splitAt...)
}

// StartKeyspace starts the same, and has both clients work in a keyspace.
func startKeyspace(t *testing.T, name string, splitAt ...string) *peer {
	t.Helper()
	p := start(t, append([]string{"--keyspace", name}, splitAt...)...)
	p.keyspace = name
	return p
}

func start(t *testing.T, arguments ...string) *peer {
	t.Helper()
	program := os.Getenv("BRAID_TIKV_PEER")
	if program == "" {
		t.Fatal("BRAID_TIKV_PEER does not name the program: run.sh does")
	}
	command := exec.Command(program, arguments...)
	command.Stderr = os.Stderr
	input, err := command.StdinPipe()
	must(t, err)
	output, err := command.StdoutPipe()
	must(t, err)
	must(t, command.Start())
	t.Cleanup(func() {
		input.Close()
		if err := command.Wait(); err != nil {
			t.Errorf("the peer ended with %v", err)
		}
	})
	p := &peer{t: t, input: input, answers: bufio.NewReader(output)}
	p.pd = p.answer()
	return p
}

func (p *peer) answer() string {
	p.t.Helper()
	line, err := p.answers.ReadString('\n')
	must(p.t, err)
	return strings.TrimSuffix(line, "\n")
}

// Ask gives the peer a command, and returns its answer. An error fails the test.
func (p *peer) ask(words ...string) string {
	p.t.Helper()
	p.line.Lock()
	defer p.line.Unlock()
	_, err := io.WriteString(p.input, strings.Join(words, " ")+"\n")
	must(p.t, err)
	answer := p.answer()
	if strings.HasPrefix(answer, "error: ") {
		p.t.Fatalf("%v: %v", words, answer)
	}
	return answer
}

// Expect gives the peer a command that has one right answer.
func (p *peer) expect(answer string, words ...string) {
	p.t.Helper()
	if got := p.ask(words...); got != answer {
		p.t.Fatalf("%v: %q, not %q", words, got, answer)
	}
}

// Await repeats a command until it has this answer.
func (p *peer) await(answer string, words ...string) {
	p.t.Helper()
	for end := time.Now().Add(20 * time.Second); p.ask(words...) != answer; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			p.expect(answer, words...)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%+v", err)
	}
}
