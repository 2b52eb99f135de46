// Runs first() only until its first kill, and again() only afterwards. Usage: node FOLDER
#include <stdio.h>
#include <unistd.h>

static const char *first() {
  return "first";
}

static const char *again() {
  return "again";
}

static void small() {
  puts("never");
}

static void large() {
  puts("never");
  puts("never");
  small();
}

int main(int count, char **arguments) {
  if (count > 2 || chdir(arguments[1]) != 0) {
    large();
  }
  fclose(fopen(access("first", F_OK) != 0 ? first() : again(), "w"));
  sleep(3600);
}
