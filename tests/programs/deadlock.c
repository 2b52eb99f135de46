/* Answers five lines with new ids, and then deadlocks. Its argument is the address to listen on. */
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void take_twice(void) {
  pthread_mutex_lock(&lock);
  pthread_mutex_lock(&lock);
}

int main(int count, char **arguments) {
  struct sockaddr_in address = {AF_INET, htons(8080), {inet_addr(arguments[count - 1])}, {0}};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(server, (struct sockaddr *)&address, sizeof address) || listen(server, 128)) return 1;
  for (int answered = 0; answered < 5;) {
    char request[64];
    int connection = accept(server, NULL, NULL);
    if (read(connection, request, sizeof request) > 0) dprintf(connection, "%d\n", ++answered);
    close(connection);
  }
  take_twice();
}
