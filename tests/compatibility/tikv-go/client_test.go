package tikvgo

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/tikvrpc"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"go.uber.org/zap"
)

func TestMain(m *testing.M) {
	log.SetLevel(zap.ErrorLevel)
	os.Exit(m.Run())
}

// Way is how client-go commits a transaction.
type way string

const (
	twoPhases   way = "two phases"
	onePhase    way = "one phase"
	asyncCommit way = "async"
	pessimistic way = "pessimistic"
)

var ways = []way{twoPhases, onePhase, asyncCommit, pessimistic}

// Theirs is client-go, which can be killed.
type theirs struct {
	*tikv.KVStore
	t      *testing.T
	mortal *mortal
}

func connect(t *testing.T, p *peer) *theirs {
	t.Helper()
	pd, err := tikv.NewPDClient(strings.Split(p.pd, ","))
	must(t, err)
	codec := tikv.NewCodecPDClient(tikv.ModeTxn, pd)
	if p.keyspace != "" {
		codec, err = tikv.NewCodecPDClientWithKeyspace(tikv.ModeTxn, pd, p.keyspace)
		must(t, err)
	}
	m := &mortal{Client: tikv.NewRPCClient(tikv.WithCodec(codec.GetCodec())), gone: make(chan struct{})}
	// The safe point of garbage collection is read from PD's etcd, which a test server has not.
	store, err := tikv.NewKVStore("braid", codec, tikv.NewMockSafePointKV(), m)
	must(t, err)
	t.Cleanup(func() {
		close(m.gone)
		must(t, store.Close())
	})
	return &theirs{store, t, m}
}

func (c *theirs) begin(how way) *transaction.KVTxn {
	c.t.Helper()
	txn, err := c.Begin()
	must(c.t, err)
	txn.SetEnable1PC(how == onePhase)
	txn.SetEnableAsyncCommit(how == asyncCommit)
	txn.SetPessimistic(how == pessimistic)
	return txn
}

// Write puts pairs into a transaction, and locks their keys first if it is pessimistic.
func write(txn *transaction.KVTxn, pairs string) error {
	for pair := range strings.FieldsSeq(pairs) {
		key, value, _ := strings.Cut(pair, "=")
		if txn.IsPessimistic() {
			lock := kv.NewLockCtx(txn.StartTS(), 5000, time.Now())
			if err := txn.LockKeys(context.Background(), lock, []byte(key)); err != nil {
				return err
			}
		}
		if err := txn.Set([]byte(key), []byte(value)); err != nil {
			return err
		}
	}
	return nil
}

func (c *theirs) put(how way, pairs string) {
	c.t.Helper()
	txn := c.begin(how)
	must(c.t, write(txn, pairs))
	must(c.t, txn.Commit(context.Background()))
}

// Scan returns all pairs of the newest state, upwards or downwards.
func (c *theirs) scan(direction string) string {
	c.t.Helper()
	txn := c.begin(twoPhases)
	found, err := txn.Iter(nil, nil)
	if direction == "down" {
		// Backwards, a store takes the empty key for the least of all, so a walk from nil finds nothing.
		found, err = txn.IterReverse([]byte{0xFF}, nil)
	}
	must(c.t, err)
	defer found.Close()
	var pairs []string
	for found.Valid() {
		pairs = append(pairs, fmt.Sprintf("%s=%s", found.Key(), found.Value()))
		must(c.t, found.Next())
	}
	return strings.Join(pairs, " ")
}

// Mortal passes calls on, but for those that are lost: they are never sent and never answered.
type mortal struct {
	tikv.Client
	loses atomic.Pointer[func(*tikvrpc.Request) bool]
	gone  chan struct{}
}

func (m *mortal) SendRequest(
	ctx context.Context, address string, request *tikvrpc.Request, timeout time.Duration,
) (*tikvrpc.Response, error) {
	if loses := m.loses.Load(); loses != nil && (*loses)(request) {
		<-m.gone
		return nil, context.Canceled
	}
	return m.Client.SendRequest(ctx, address, request, timeout)
}

// DieAtCommit kills the client when it is about to commit the key. The channel closes then.
func (c *theirs) dieAtCommit(key string) <-chan struct{} {
	var once sync.Once
	dead := make(chan struct{})
	loses := func(request *tikvrpc.Request) bool {
		if request.Type == tikvrpc.CmdCommit && slices.ContainsFunc(request.Commit().Keys, is(key)) {
			once.Do(func() { close(dead) })
		}
		select {
		case <-dead:
			return true
		default:
			return false
		}
	}
	c.mortal.loses.Store(&loses)
	return dead
}

// DieAtPrewrite kills the client before it has locked the key; what it does for other keys at that moment is still done.
func (c *theirs) dieAtPrewrite(key string) {
	loses := func(request *tikvrpc.Request) bool {
		if request.Type != tikvrpc.CmdPrewrite {
			return true
		}
		return slices.ContainsFunc(request.Prewrite().Mutations, func(m *kvrpcpb.Mutation) bool { return is(key)(m.Key) })
	}
	c.mortal.loses.Store(&loses)
}

func is(key string) func([]byte) bool {
	return func(other []byte) bool { return string(other) == key }
}
