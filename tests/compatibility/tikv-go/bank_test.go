package tikvgo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
)

const (
	accounts  = 6
	balance   = 1000
	transfers = 30
)

// Ledger says of each transfer whether it was acknowledged. One that was not may have been done if its client died.
type ledger struct {
	sync.Mutex
	acknowledged map[string]bool
}

func (l *ledger) add(acknowledged bool, names ...string) {
	l.Lock()
	defer l.Unlock()
	for _, name := range names {
		l.acknowledged[name] = acknowledged
	}
}

// Both clients move money between the same accounts, in every way to commit, while clients of theirs die. Every
// acknowledged transfer was done, and the accounts have what those that were done make of them.
func TestMoneyIsNeitherMadeNorLost(t *testing.T) {
	peer := startPeer(t, "account/2", "account/4", "t")
	client := connect(t, peer)
	var opening []string
	for n := range accounts {
		opening = append(opening, fmt.Sprintf("account/%d=%d", n, balance))
	}
	client.put(twoPhases, strings.Join(opening, " "))
	done := &ledger{acknowledged: map[string]bool{}}
	var workers sync.WaitGroup
	for seed, how := range ways {
		workers.Go(func() { work(t, peer, how, uint64(seed), done) })
	}
	ours := peer.ask(fmt.Sprintf("transfer 1 %d %d %d", accounts, balance, transfers))
	done.add(true, strings.Fields(ours)...)
	workers.Wait()
	peer.ask("advance 60")
	state := peer.ask("scan up")
	if read := client.scan("up"); read != state {
		t.Errorf("theirs reads %q, ours %q", read, state)
	}
	peer.expect("", "locks")
	check(t, state, done.acknowledged)
}

// Work does transfers, each until it is committed. Every tenth, the client dies on the way.
func work(t *testing.T, peer *peer, how way, seed uint64, done *ledger) {
	rng := rand.New(rand.NewPCG(seed, 0))
	client := connect(t, peer)
	for n := range transfers {
		if n%10 == 9 {
			name := fmt.Sprintf("theirs-%d-%d-dead", seed, n)
			done.add(dies(connect(t, peer), how, name, rng), name)
		}
		audit(client)
		name := fmt.Sprintf("theirs-%d-%d", seed, n)
		for !attempt(client, how, name, rng) {
		}
		done.add(true, name)
	}
}

// Audit reads one state, which has no more and no less money than any other.
func audit(client *theirs) {
	txn, err := client.Begin()
	must(client.t, err)
	found, err := txn.Iter([]byte("account/"), []byte("account0"))
	must(client.t, err)
	defer found.Close()
	money := 0
	for found.Valid() {
		amount, err := strconv.Atoi(string(found.Value()))
		must(client.t, err)
		money += amount
		must(client.t, found.Next())
	}
	if money != accounts*balance {
		client.t.Errorf("there is %d, not %d", money, accounts*balance)
	}
}

// Dies tries a transfer with a client that dies at the commit of its first key, or of its last. Whether it was acknowledged.
func dies(client *theirs, how way, name string, rng *rand.Rand) bool {
	from, to, amount := draw(rng)
	first := fmt.Sprintf("account/%d", min(from, to))
	dead := client.dieAtCommit([]string{first, "transfer/" + name}[rng.IntN(2)])
	answer := make(chan error, 1)
	go func() { answer <- transfer(client, how, name, from, to, amount) }()
	select {
	case err := <-answer:
		return err == nil
	case <-dead:
		return false
	}
}

func draw(rng *rand.Rand) (from, to, amount int) {
	from = rng.IntN(accounts)
	return from, (from + 1 + rng.IntN(accounts-1)) % accounts, 1 + rng.IntN(9)
}

// Attempt does a transfer. False: somebody else was first.
func attempt(client *theirs, how way, name string, rng *rand.Rand) bool {
	from, to, amount := draw(rng)
	err := transfer(client, how, name, from, to, amount)
	if err != nil && !isConflict(err) && !hasLostItsLock(err) {
		client.t.Errorf("%s: nothing failed, but %v", name, err)
	}
	return err == nil
}

func transfer(client *theirs, how way, name string, from, to, amount int) error {
	txn := client.begin(how)
	if err := move(txn, name, from, to, amount); err != nil {
		return errors.Join(err, txn.Rollback())
	}
	return txn.Commit(context.Background())
}

func isConflict(err error) bool {
	var deadlock *tikverr.ErrDeadlock
	return tikverr.IsErrWriteConflict(err) || errors.As(err, &deadlock) || errors.Is(err, tikverr.ErrLockWaitTimeout)
}

// The cluster's clock runs ten times as fast, so a client that stalls for 300 ms counts as dead, and others roll it back.
func hasLostItsLock(err error) bool {
	var retryable *tikverr.ErrRetryable
	return errors.As(err, &retryable) || strings.Contains(err.Error(), "the pessimistic lock of transaction")
}

func move(txn *transaction.KVTxn, name string, from, to, amount int) error {
	for _, change := range [][2]int{{from, -amount}, {to, amount}} {
		key := fmt.Appendf(nil, "account/%d", change[0])
		value, err := read(txn, key)
		if err != nil {
			return err
		}
		now, err := strconv.Atoi(string(value))
		if err != nil {
			return err
		}
		if err := txn.Set(key, strconv.AppendInt(nil, int64(now+change[1]), 10)); err != nil {
			return err
		}
	}
	return txn.Set([]byte("transfer/"+name), fmt.Appendf(nil, "%d,%d,%d", from, to, amount))
}

// Read locks the key if the transaction is pessimistic, and reads its newest value then.
func read(txn *transaction.KVTxn, key []byte) ([]byte, error) {
	if !txn.IsPessimistic() {
		found, err := txn.Get(context.Background(), key)
		return found.Value, err
	}
	lock := kv.NewLockCtx(txn.StartTS(), 1000, time.Now())
	lock.InitReturnValues(1)
	err := txn.LockKeys(context.Background(), lock, key)
	return lock.Values[string(key)].Value, err
}

func check(t *testing.T, state string, acknowledged map[string]bool) {
	t.Helper()
	found, balances := map[string]int{}, map[string]int{}
	records := map[string]bool{}
	for pair := range strings.FieldsSeq(state) {
		key, value, _ := strings.Cut(pair, "=")
		name, isTransfer := strings.CutPrefix(key, "transfer/")
		if !isTransfer {
			found[key], _ = strconv.Atoi(value)
			continue
		}
		records[name] = true
		var from, to, amount int
		_, err := fmt.Sscanf(value, "%d,%d,%d", &from, &to, &amount)
		must(t, err)
		balances[fmt.Sprintf("account/%d", from)] -= amount
		balances[fmt.Sprintf("account/%d", to)] += amount
	}
	for name, acknowledged := range acknowledged {
		if acknowledged && !records[name] {
			t.Errorf("%s was acknowledged, and not done", name)
		}
	}
	for n := range accounts {
		account := fmt.Sprintf("account/%d", n)
		if expected := balance + balances[account]; found[account] != expected {
			t.Errorf("%s has %d, not %d", account, found[account], expected)
		}
	}
	t.Logf("%d transfers", len(records))
}
