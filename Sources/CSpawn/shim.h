// What glibc declares for _GNU_SOURCE alone, or as macros, and Swift's Glibc module therefore lacks.
#include <link.h>
#include <malloc.h>
#include <spawn.h>
#include <sys/auxv.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <time.h>

int posix_spawn_file_actions_addchdir_np(posix_spawn_file_actions_t *, const char *);
int prlimit(pid_t, int, const struct rlimit *, struct rlimit *);
char *strptime(const char *, const char *, struct tm *);

static inline int set_dumpable(int is_dumpable) {
  return prctl(PR_SET_DUMPABLE, is_dumpable, 0, 0, 0);
}

// The content of the program's note NT_GNU_BUILD_ID, or NULL.
static inline const unsigned char *own_build_id(size_t *size) {
  const ElfW(Phdr) *segments = (const ElfW(Phdr) *)getauxval(AT_PHDR);
  size_t count = getauxval(AT_PHNUM);
  ElfW(Addr) base = 0;
  for (size_t i = 0; i < count; i++) {
    if (segments[i].p_type == PT_PHDR) base = (ElfW(Addr))segments - segments[i].p_vaddr;
  }
  for (size_t i = 0; i < count; i++) {
    if (segments[i].p_type != PT_NOTE || segments[i].p_align != 4) continue;
    const unsigned char *next = (const unsigned char *)(base + segments[i].p_vaddr);
    const unsigned char *end = next + segments[i].p_memsz;
    while (next + sizeof(ElfW(Nhdr)) <= end) {
      const ElfW(Nhdr) *note = (const ElfW(Nhdr) *)next;
      const unsigned char *content = next + sizeof *note + ((note->n_namesz + 3) & ~3u);
      *size = note->n_descsz;
      if (note->n_type == NT_GNU_BUILD_ID && note->n_namesz == sizeof "GNU") return content;
      next = content + ((note->n_descsz + 3) & ~3u);
    }
  }
  return NULL;
}
