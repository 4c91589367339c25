package runtime

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

const (
	agentService = "nucleus"
	// socketPathBytesMax is what the address of a Unix socket holds on every system.
	socketPathBytesMax = 103
	lockFileBytesMax   = 4096
)

var (
	serviceNamePattern = regexp.MustCompile(`^([a-z0-9][a-z0-9.:_-]*/)?[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)
	holderFilePattern  = regexp.MustCompile(`^(([a-z0-9-]+)(?:@[1-9][0-9]{0,3})?)\.(?:sock|lock)$`)

	reachMethod = &method{
		name: "reach",
		gene: 0xc56d61dddb9039d4,
		signature: "\x91\x83\xa4name\xa5reach\xa6method\x83\xa4gene\xb0c56d61dddb9039d4\xa6params\x92" +
			"\x82\xa4name\xa7service\xa4type\x81\xa4kind\xa6string" +
			"\x83\xa4name\xa7species\xa4type\x81\xa4kind\xa6string\xa8optional\xc3" +
			"\xa6result\x81\xa4kind\xa6string\xa5types",
	}
)

// locator finds an instance of a service: on this machine, else through the node agent.
type locator struct {
	// home is empty for the one that the environment names.
	home, service, species string
}

// holder is an instance as its lock file describes it.
type holder struct {
	name    string
	Pid     int
	Species string
	Release int
}

// dial connects to the best instance.
func (l locator) dial(ctx context.Context) (*connection, *CellError) {
	if !serviceNamePattern.MatchString(l.service) {
		return nil, newError(ErrInvalidArgument, "expected the name of a service, found %q", l.service)
	}
	run, err := l.runDirectory()
	if err != nil {
		return nil, err
	}
	// During a canary this link leads to the agent, whose bridge splits the calls.
	if agent, _ := dialSocket(ctx, run, l.service+".canary", agentService); agent != nil {
		defer agent.close(nil)
		return l.reach(ctx, agent, run)
	}
	holders := l.holders(run)
	for _, instance := range holders {
		if link, err := dialSocket(ctx, run, instance.name+".sock", l.service); link != nil || err != nil {
			return link, err
		}
	}
	if l.service != agentService {
		if agent, err := dialSocket(ctx, run, agentService+".sock", agentService); err != nil {
			return nil, err
		} else if agent != nil {
			defer agent.close(nil)
			return l.reach(ctx, agent, run)
		}
	}
	if slices.ContainsFunc(holders, holder.isAlive) {
		return nil, l.notAccepting()
	}
	return nil, l.notRunning()
}

func (l locator) notAccepting() *CellError {
	return newError(ErrUnavailable, "%s does not accept connections: it is starting or stopping", l.service)
}

func (l locator) notRunning() *CellError {
	return newError(ErrNotFound, "no service named %s is running here: start it with cell run FILE", l.service)
}

// enterApp picks the service that a process of an application with a prefix means by the name.
func (l *locator) enterApp() {
	app := os.Getenv("CELL_APP")
	if app != "" && slices.Contains(strings.Split(os.Getenv("CELL_APP_SERVICES"), ","), l.service) {
		l.service = app + "-" + l.service
	}
}

// enterStage picks the service that a process of a stage means by the name.
func (l *locator) enterStage() {
	stage, isStaged := os.LookupEnv("CELL_STAGE")
	isShared := slices.Contains(strings.Split(os.Getenv("CELL_STAGE_SHARED"), ","), l.service)
	if isStaged && !isShared && !strings.Contains(l.service, "/") {
		l.service = strings.TrimSuffix(l.service, "--"+stage) + "--" + stage
	}
}

// runDirectory returns the folder of the sockets, if nobody else can have put one there.
func (l locator) runDirectory() (string, *CellError) {
	run := filepath.Join(cmp.Or(l.home, os.Getenv("CELL_HOME"), defaultHome()), "run")
	info, err := os.Stat(run)
	if errors.Is(err, fs.ErrNotExist) {
		return "", l.notRunning()
	}
	if err != nil {
		return "", newError(ErrPermissionDenied, "connecting to %s: %v", l.service, err).causedBy(err)
	}
	owner := int(info.Sys().(*syscall.Stat_t).Uid)
	if !info.IsDir() || owner != os.Geteuid() || info.Mode().Perm()&0o077 != 0 {
		return "", newError(ErrPermissionDenied,
			"connecting to %s: expected %s to be a directory of user %d with mode 0700, found user %d and mode %04o",
			l.service, run, os.Geteuid(), owner, info.Mode().Perm())
	}
	return run, nil
}

func defaultHome() string {
	directory := os.Getenv("HOME")
	if directory == "" {
		if account, err := user.Current(); err == nil {
			directory = account.HomeDir
		}
	}
	return filepath.Join(directory, ".cell")
}

// holders lists the instances: this client's species first, then the newest release, equal ones by chance.
func (l locator) holders(run string) []holder {
	entries, _ := os.ReadDir(run)
	var holders []holder
	seen := map[string]bool{}
	for _, entry := range entries {
		parts := holderFilePattern.FindStringSubmatch(entry.Name())
		if parts != nil && parts[2] == l.service && !seen[parts[1]] {
			seen[parts[1]] = true
			holders = append(holders, readHolder(run, parts[1]))
		}
	}
	rand.Shuffle(len(holders), func(i, j int) { holders[i], holders[j] = holders[j], holders[i] })
	strangeness := func(h holder) int {
		if h.Species == l.species {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(holders, func(a, b holder) int {
		return cmp.Or(cmp.Compare(strangeness(a), strangeness(b)), cmp.Compare(b.Release, a.Release))
	})
	return holders
}

// readHolder reads a lock file. One that is missing or damaged says nothing.
func readHolder(run, name string) holder {
	found := holder{name: name}
	if file, err := os.Open(filepath.Join(run, name+".lock")); err == nil {
		defer file.Close()
		content, _ := io.ReadAll(io.LimitReader(file, lockFileBytesMax))
		line, _, _ := bytes.Cut(content, []byte("\n"))
		_ = json.Unmarshal(line, &found)
	}
	return found
}

func (h holder) isAlive() bool {
	return h.Pid > 0 && !errors.Is(syscall.Kill(h.Pid, 0), syscall.ESRCH)
}

// reach has the agent start the service, or open a way to another machine.
func (l locator) reach(ctx context.Context, agent *connection, run string) (*connection, *CellError) {
	index, err := agent.negotiate(ctx, reachMethod, "\x80")
	if err != nil && err.Code == ErrNotFound {
		return nil, newError(ErrFailedPrecondition,
			"reaching %s: the node agent is older than this client. Update it with cell restart nucleus", l.service)
	}
	if err != nil {
		return nil, err
	}
	arguments, _ := pack([]string{l.service, l.species}, "args", writeList(writeString))
	answer, err := agent.ask(ctx, reachMethod, index, arguments)
	if err != nil {
		return nil, err
	}
	path, _ := answer.(string)
	link, err := dialSocket(ctx, run, filepath.Base(path), l.service)
	if link == nil && err == nil {
		err = l.notAccepting()
	}
	return link, err
}

// dialSocket connects to a socket in the run directory. It returns nil twice if nobody listens there.
func dialSocket(ctx context.Context, run, file, service string) (*connection, *CellError) {
	socket, err := dialPath(ctx, run, file)
	var link *connection
	if err == nil {
		link, err = newConnection(service, socket.(*net.UnixConn))
	}
	switch {
	case err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED):
		return link, nil
	case ctx.Err() != nil:
		return nil, contextError(ctx, "connecting to "+service)
	case errors.Is(err, fs.ErrPermission):
		return nil, newError(ErrPermissionDenied, "connecting to %s: %v", service, err).causedBy(err)
	}
	return nil, newError(ErrUnavailable, "connecting to %s: %v", service, err).causedBy(err)
}

func dialPath(ctx context.Context, run, file string) (net.Conn, error) {
	var dialer net.Dialer
	path, err := filepath.Abs(filepath.Join(run, file))
	if err != nil {
		return nil, err
	}
	if len(path) <= socketPathBytesMax {
		return dialer.DialContext(ctx, "unix", path)
	}
	short, release, err := shortName(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer release()
	return dialer.DialContext(ctx, "unix", filepath.Join(short, file))
}

// shortName gives a directory a second, short name until release is called.
func shortName(directory string) (name string, release func(), err error) {
	opened, err := os.Open(directory)
	if err != nil {
		return "", nil, err
	}
	name = "/proc/self/fd/" + strconv.Itoa(int(opened.Fd()))
	if _, err := os.Stat(name); err == nil {
		return name, func() { opened.Close() }, nil
	}
	opened.Close()
	// A system without /proc, such as macOS, gets a symbolic link.
	private, err := os.MkdirTemp("/tmp", "")
	if err != nil {
		return "", nil, err
	}
	name = filepath.Join(private, "r")
	if err := os.Symlink(directory, name); err != nil {
		os.Remove(private)
		return "", nil, err
	}
	return name, func() { os.RemoveAll(private) }, nil
}
