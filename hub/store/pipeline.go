package store

import "runtime"

// orderedPipeline runs three stages concurrently. produce creates items by calling submit; work
// processes several items in parallel; consume receives them in their original order, on the
// calling goroutine. Consumed items are reused, along with their buffers. It returns the first
// error. After consume fails, submit returns an error too.
func orderedPipeline[T any](produce func(submit func(fill func(*T)) error) error, work func(*T), consume func(*T) error) error {
	type job struct {
		item T
		done chan struct{} // signaled when work has finished
	}
	workers := runtime.GOMAXPROCS(0)
	jobs := 4 * workers
	free, ordered, todo := make(chan *job, jobs), make(chan *job, jobs), make(chan *job, jobs)
	for range jobs {
		free <- &job{done: make(chan struct{}, 1)}
	}
	for range workers {
		go func() {
			for j := range todo {
				work(&j.item)
				j.done <- struct{}{}
			}
		}()
	}
	stop := make(chan struct{})
	var produceErr error
	go func() {
		defer close(ordered)
		defer close(todo)
		produceErr = produce(func(fill func(*T)) error {
			select {
			case j := <-free:
				fill(&j.item)
				ordered <- j // never blocks: the channels have room for all jobs
				todo <- j
				return nil
			case <-stop:
				return errStop
			}
		})
	}()
	var err error
	for j := range ordered {
		<-j.done
		if err != nil {
			continue // drain until the producer stops
		}
		if err = consume(&j.item); err != nil {
			close(stop)
			continue
		}
		free <- j
	}
	if err == nil {
		err = produceErr
	}
	return err
}
