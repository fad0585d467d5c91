/* Prints an address of each kind that Linux can choose at random, and uses 4 MiB of its stack. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <unistd.h>

static void *map(int flags) {
    return mmap(0, 8192, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | flags, -1, 0);
}

int main(int count, char **words) {
    volatile char deep[4 << 20];
    deep[0] = 1;
    void *all[] = {main, printf, &count, words[0], sbrk(0), malloc(1), malloc(1 << 20), map(0), map(MAP_32BIT),
                   map(MAP_32BIT), (void *)getauxval(AT_BASE), (void *)getauxval(AT_RANDOM)};
    for (size_t place = 0; place < sizeof all / sizeof *all; place++) printf("%p\n", all[place]);
    return !deep[0] || sbrk(1 << 20) == (void *)-1 || strcmp((char *)getauxval(AT_PLATFORM), "x86_64");
}
