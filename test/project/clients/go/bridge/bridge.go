// The driver copies this file into the package of each client: readers and writers are not exported.

package bridge

import (
	"fmt"
	"iter"
)

// SuiteParam makes a parameter's value from MessagePack. A stream has several items, which it repeats.
type SuiteParam = func(items [][]byte, repeat int, index int) (any, error)

// SuiteMethod is the same type in all packages.
type SuiteMethod = struct {
	Name   string
	Params []SuiteParam
	// Stream is the index of the stream parameter, or -1.
	Stream int
	Result func(any) ([]byte, error)
}

func suiteValue[T any](read func(*reader) T) SuiteParam {
	return func(items [][]byte, _, index int) (any, error) {
		value, err := unpack(items[0], fmt.Sprintf("args[%d]", index), read)
		if err != nil {
			return nil, err
		}
		return value, nil
	}
}

func suiteStream[T any](read func(*reader) T) SuiteParam {
	return func(items [][]byte, repeat, _ int) (any, error) {
		return iter.Seq2[T, error](func(yield func(T, error) bool) {
			for index := range repeat * len(items) {
				value, err := unpack(items[index%len(items)], "item", read)
				if err != nil {
					yield(value, err)
					return
				}
				if !yield(value, nil) {
					return
				}
			}
		}), nil
	}
}

func suiteResult[T any](write func(*writer, T)) func(any) ([]byte, error) {
	return func(value any) ([]byte, error) {
		typed, _ := value.(T)
		bytes, err := pack(typed, "result", write)
		if err != nil {
			return nil, err
		}
		return bytes, nil
	}
}

// SuiteOptions leaves out what is empty.
func SuiteOptions(home, service string) (options []ClientOption) {
	if home != "" {
		options = append(options, WithHome(home))
	}
	if service != "" {
		options = append(options, WithService(service))
	}
	return options
}

// SuiteData returns the MessagePack of an error's data.
func SuiteData(data any) ([]byte, error) { return suiteResult(writeAny)(data) }
