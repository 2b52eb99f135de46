// A program for the debugger's tests: threads, a child, a signal handler, a busy wait and a crash.
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static long balance;
static volatile int is_done;

static long deposit(int amount) {
  long sum = balance + amount;
  balance = sum;
  return sum;
}

static void on_signal(int number) { deposit(100 * number); }

static void *work(void *unused) {
  for (int round = 1; round <= 3; round++) {
    usleep(1000);
    deposit(round);
    deposit(10 * round);
  }
  is_done = 1;
  return unused;
}

int main(void) {
  pthread_t worker;
  int status;
  setbuf(stdout, NULL);
  puts("opened");
  pthread_create(&worker, NULL, work, NULL);
  while (!is_done) {
  }
  pthread_join(worker, NULL);
  signal(SIGHUP, on_signal);
  raise(SIGHUP);
  printf("closed with %ld\n", balance);
  if (fork() == 0) {
    deposit(7);
    abort();
  }
  wait(&status);
  printf("the child died of signal %d\n", WTERMSIG(status));
  return 0;
}
