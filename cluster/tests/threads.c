/* One thread counts all the time. Another passes a rare line whenever the file `go` appears in the folder that is
 * the argument, and a third starts a child that passes the same line whenever `fork` does. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static volatile int passes;

[[gnu::noinline]] void rare(void) {
    passes++; /* the rare line */
}

static void *pass(void *) {
    for (;; usleep(1000))
        if (unlink("go") == 0) {
            rare();
            puts("passed");
        }
}

static void *start_children(void *) {
    for (;; usleep(1000))
        if (unlink("fork") == 0) {
            int status;
            pid_t child = fork();
            if (child == 0) {
                rare();
                _exit(0);
            }
            waitpid(child, &status, 0);
            printf("child %d\n", status);
        }
}

int main(int, char **arguments) {
    pthread_t thread;
    if (chdir(arguments[1]) != 0)
        return 1;
    setvbuf(stdout, nullptr, _IOLBF, 0);
    pthread_create(&thread, nullptr, pass, nullptr);
    pthread_create(&thread, nullptr, start_children, nullptr);
    for (;; usleep(2000))
        puts("tick");
}
