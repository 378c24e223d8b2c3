#  stint: tasks, queued and carried out. There is no configure step.
#  SPDX-License-Identifier: MPL-2.0
#
#    make                build the programs and the library into .build/release
#    make test           run the unit tests, the simulator and the main scripts; E2E=name
#    make test-long      run the other tiers: test-system, test-clients, test-sanitize,
#                        test-mutants, test-source and test-packages
#    make test-all       run both
#    make test-platforms try real Kubernetes, Slurm, Spark, HDFS, Django and make dist, as root
#    make test-fresh     run make demo and make test on minimal Debian systems, as root
#    make lint           run linters and type checkers on new files in any language
#    make check          check format, warnings (gcc, clang), clang-tidy, cppcheck, source rules
#    make sim            simulate clusters from random seeds; SEED=n, SIM_SECONDS=n
#    make mutants        check that the simulator detects planted bugs; MUTANT=name
#    make seeds          renew the seeds that no longer catch their planted bugs; MUTANT=name
#    make proof          run all tests that try to lose a task, for an hour or SECONDS=n
#    make release-check  run all checks of a release that have not passed on this commit, as root
#    make demo           count words while workers and the broker are killed
#    make bench          measure throughput and latency; PEERS=yes: of other queues too
#    make soak           overload the broker and send it hostile input, 10 minutes or SECONDS=n
#    make compare        compare what beanstalkd and stint lose after a disk error
#    make install        install into $(DESTDIR)$(PREFIX); make uninstall removes it
#    make deb            build Debian packages into .build/packages
#    make dist           build archives, wheels and npm packages with the programs into .build/dist
#    make html           write the manual as HTML, with a search, into .build/html
#    make fuzz           run libFuzzer, 30 seconds or SECONDS=n for each target; FUZZ=name
#    make fuzz-coverage  measure the branch coverage of the fuzz corpora
#    make tsan           run everything with threads under ThreadSanitizer
#    make coverage       measure the branch coverage of the pure files
#    make valgrind       run broker, worker and client under valgrind
#    make format         format the sources with .clang-format
#    make layers         check includes, calls and cycles of files; also: purity lengths guards banned planted
#    make links          check the links and anchors of all Markdown files
#    make tables         regenerate the parts of documents and packages that come from tables in C
#    make clean          remove .build
#
#  MODE=debug, asan, tsan or coverage builds into .build/$(MODE) instead. CC=clang works too.
#  V=1 prints the commands. CPPFLAGS, CFLAGS and LDFLAGS are added to the project's own flags;
#  after a change of these or of CC, run make clean. CFLAGS=-g lets a debugger show variables.
#  Missing Debian packages are listed and then installed, with sudo if necessary;
#  PACKAGES= installs nothing. RAFT=no builds a single broker, without libraft.
#  Without lowdown, only the man pages of the C library are built.
#  ccache and the linters keep their results in ~/.cache/stint-build, which you may delete at any
#  time; BUILD_CACHE=folder chooses another, and BUILD_CACHE= none.

#  Other software also exports MODE and B, so the environment can only choose one of the modes.
MODES := release debug asan coverage fuzz tsan
MODE := $(or $(filter $(MODES),$(MODE)),release)
B := .build/$(MODE)
PREFIX ?= /usr/local
MACHINE := $(shell uname -m)
Q := $(if $(filter-out 0,$(V)),,@)

#  Build with all processors, unless a make above us or a -j decides that.
ifeq ($(MAKELEVEL),0)
MAKEFLAGS += -j$(shell nproc 2>/dev/null || echo 2) --no-print-directory
endif

#  The search for built-in rules would take most of the time of a make that has nothing to do.
MAKEFLAGS += --no-builtin-rules

#  In "make clean all", the build must wait for the removal.
ifneq ($(filter clean,$(MAKECMDGOALS)),)
.NOTPARALLEL:
endif

#  ---------------------------------------------------------------------------------
#  Flags. The libraries may come in while make runs, so pkg-config is asked at the
#  first compilation and not when this file is read.

#  msgpack-c goes by another name from its version 6 on.

MSGPACK = $(shell pkg-config --exists msgpack-c && echo msgpack-c || echo msgpack)
LIBRARIES = libczmq libzmq $(MSGPACK) lmdb libxxhash libsodium $(if $(filter yes,$(file < $(B)/raft)),raft)
once = $(eval $1 := $(shell $2))$($1)
LIB_CFLAGS = $(call once,LIB_CFLAGS,pkg-config --cflags $(LIBRARIES))
LIB_LIBS = $(call once,LIB_LIBS,pkg-config --libs $(LIBRARIES) $(RAFT_STATIC))

#  RAFT=static puts libraft into the broker, as the Debian packages do.
RAFT_STATIC = $(if $(filter static,$(RAFT)),| sed 's/-lraft/-l:libraft.a/')

WARNINGS := -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wstrict-prototypes \
            -Wmissing-prototypes -Wvla -Wswitch-enum
HARDENED := -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -fstack-protector-strong \
            $(if $(filter x86_64,$(MACHINE)),-fstack-clash-protection -fcf-protection)
SANITIZED := -fsanitize=address,undefined -fno-sanitize-recover=undefined

#  The tuning is for any x86-64 of the last ten years: it clears rows with stores and not
#  with rep stos, which is slow to start and took a twentieth of the broker's time.
#  Backtraces, profiles and sanitizers need only line numbers, and -g1 compiles faster.
MODE_release := -O2 -g1 $(if $(filter x86_64,$(MACHINE)),-mtune=skylake) $(HARDENED)
MODE_debug := -O0
MODE_asan := -O1 -g1 $(SANITIZED) -fno-omit-frame-pointer
MODE_coverage := -O0 --coverage
MODE_fuzz := -O1 -g1 $(SANITIZED) -fsanitize=fuzzer-no-link -fno-omit-frame-pointer
MODE_tsan := -O1 -g1 -fsanitize=thread -fno-omit-frame-pointer
$(if $(MODE_$(MODE)),,$(error MODE=$(MODE): there are $(MODES)))

#  GCC before 14 and clang before 18 know C23 only as c2x.
STANDARD = $(call once,STANDARD,$(CC) -std=c23 -E - < /dev/null > /dev/null 2>&1 && echo c23 || echo c2x)

#  Includes carry their path. Only the installed headers include stint.h without one.
INCLUDES := -I. -Icommon
COMPILE = -std=$(STANDARD) -pipe -g -fPIC -fvisibility=hidden -D_GNU_SOURCE $(INCLUDES) $(WARNINGS) \
          $(MODE_$(MODE)) $(LIB_CFLAGS) $(CPPFLAGS) $(CFLAGS)
LINK = $(filter -fsanitize=% --coverage,$(MODE_$(MODE))) -pthread -Wl,--as-needed \
       -Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack $(CFLAGS) $(LDFLAGS)

#  The unit tests take longer to optimize than to run. The simulator and the fixtures run as fast
#  with -O1 as with -O2, and compile in four fifths of the time.
$(foreach folder,sim support fuzz,$(B)/tests/$(folder)/%.o): MODE_release += -O1
$(B)/tests/unit/%.o: MODE_release := -O0 -g1
$(B)/tests/unit/%.o: MODE_asan += -O0

#  The folders with precompiled headers, each after those that contain it, and their headers.
PRECOMPILED := $(if $(findstring clang,$(CC)),,broker/core tests/sim tests/unit tests/unit/broker/core)
PRECOMPILED_broker/core := broker/core/state/state.h
PRECOMPILED_tests/sim := tests/sim/sim_truth.h
PRECOMPILED_tests/unit := tests/support/check_assert.h
PRECOMPILED_tests/unit/broker/core := $(PRECOMPILED_tests/unit) tests/support/core_fixture.h

#  The tests are full of macros. Without tracking, an error names only the line of the macro's use.
$(B)/tests/sim/%.o $(B)/tests/unit/%.o: WARNINGS += $(if $(PRECOMPILED),-ftrack-macro-expansion=0)

#  Objects depend on a checksum of this section without its comments, not on the whole Makefile.
FLAGS_STAMP := $(B)/flags.$(firstword $(shell \
    sed -n '/^MSGPACK/,/^FLAGS_STAMP/ { /^[ $$A-Za-z]/p; }' Makefile | cksum))

#  ---------------------------------------------------------------------------------
#  Files to build. Patterns find them, so a new file needs no line here.

PRODUCT_FILES := $(sort $(shell find common broker worker client -name node_modules -prune \
                                     -o -name '*.[ch]' -print))
TEST_FILES := $(sort $(wildcard tests/*/*.[ch]) $(shell find tests/unit -name '*.[ch]'))
SOURCES := $(filter %.c,$(PRODUCT_FILES) $(TEST_FILES))
C_FILES := $(PRODUCT_FILES) $(TEST_FILES) $(wildcard examples/*/*.[ch])
SCRIPTS := Makefile $(wildcard .ci/run $(addsuffix /*.sh,tests tests/* examples examples/*) \
                               tests/*/*.awk common/docs/tools/man.*)
object = $(patsubst %.c,$(B)/%.o,$(wildcard $1))
below = $(patsubst %.c,$(B)/%.o,$(filter $(1:%=%/%),$(SOURCES)))

RUN := $(call below,common/run)
COMMON := $(filter-out $(RUN),$(call below,common))
LIBSTINT := $(COMMON) $(call below,client/library worker/library)
BROKER := $(COMMON) $(call below,broker)
HTTP_DAEMON := $(addprefix $(B)/client/shared/http/,http_daemon.o http_tls.o)
HTTP_LIBS := -lmicrohttpd -lgnutls
LAZY := $(call below,client/cli/lazy)
CLIENT := $(RUN) $(filter-out $(HTTP_DAEMON) $(LAZY),$(call below,client/cli client/shared))
WEB := $(call below,client/web) $(HTTP_DAEMON)
DOOR := $(call below,client/door) $(HTTP_DAEMON)
DOOR_LIBS := $(HTTP_LIBS) -ljansson -lnettle
DATA := $(RUN) $(call below,worker/data)
DATA_LIBS := -lz -ldeflate -lbz2 -llzma -lzstd -llz4 -lexpat -ljansson
WORKER := $(filter %/frames.o %/fill.o %/ssh_line.o,$(RUN)) $(filter-out $(LIBSTINT) $(DATA),$(call below,worker)) \
          $(addprefix $(B)/worker/data/source/,data_fault.o data_library.o remote_curl.o)
PROGRAMS := $(addprefix $(B)/,stint-broker stint-worker stint-data stint stint-web stint-door)

#  All of it but the mains, for tests and benchmarks.
WHOLE := $(filter-out %/main.o,$(sort $(LIBSTINT) $(BROKER) $(CLIENT) $(WORKER)))

#  Each room of tests/ has its programs and what they share. A program is named after the
#  file with its main function.
T := $(B)/tests
mains = $(notdir $(basename $(shell grep -ls '^main .' tests/$1/$2_*.c)))
programs = $(addprefix $(B)/,$(call mains,$1,$2))
CHECK := $(filter-out %/must_alone.o,$(call below,tests/unit tests/support)) \
         $(call object,tests/sim/core_audit*.c tests/fuzz/fuzz*.c tests/fuzz/draw_*.c) \
         $(addprefix $(T)/chaos/,chaos_replica.o history.o io_fault.o judge.o zmtp.o)
BENCHES := $(call programs,bench,bench)
BENCH_PARTS := $(filter-out $(BENCHES:$(B)/%=$(T)/bench/%.o),$(call object,tests/bench/bench*.c))
CRASHES := $(call programs,chaos,crash)
CHAOSES := $(call programs,chaos,chaos)
CHAOS_PARTS := $(filter-out $(CHAOSES:$(B)/%=$(T)/chaos/%.o) %/chaos_disk.o,\
                            $(call object,tests/chaos/chaos_*.c)) \
               $(addprefix $(T)/chaos/,history.o judge.o)
SOAKS := $(call programs,chaos,soak)
PEERS_TOO := $(if $(filter yes,$(PEERS)),$(B)/bench_peers)
PARTS := $(B)/tsan_parts
FUZZERS := $(patsubst tests/fuzz/%.c,$(B)/%,$(wildcard tests/fuzz/fuzz_*.c))
FUZZED := $(filter-out %/main.o,$(sort $(BROKER) $(LIBSTINT) $(RUN))) \
          $(call below,$(addprefix client/,cli/export cli/input shared/print shared/json \
                                           shared/jsonl shared/http)) \
          $(T)/fuzz/fuzz.o $(call object,tests/sim/core_audit*.c) \
          $(patsubst %,$(T)/support/%.o,must_alone core_fixture core_post)

#  The order of the folders: each uses only those that stand before it in a line. The pure
#  ones have no clock, no random numbers, no sockets and no files, only memory. FEATURES cut
#  across them; tests/lint/order.awk explains how.
FEATURES := $(addprefix broker/core/,steps history schedules locks leases pools \
                                     task_records logs functions)
PURE_FOLDERS := broker/core/journal broker/cluster/raft \
                $(addprefix broker/core/,state apply policy query commands) broker/core
COMMON_ORDER := common $(addprefix common/,containers text os proto config net)
CLIENT_ORDER := $(COMMON_ORDER) common/run client/library \
                $(addprefix client/shared/,json print jsonl alerts http proxy)
WEB_ORDER := client/web/api client/web
DOOR_ORDER := client/door/sqs client/door/zguide client/door
ORDER := $(COMMON_ORDER) $(PURE_FOLDERS) $(addprefix broker/,store backup auth net cluster) broker, \
         $(CLIENT_ORDER) $(addprefix client/cli/,lazy input call local map reduce top export dev command) \
             client/cli, \
         $(CLIENT_ORDER) $(WEB_ORDER), $(CLIENT_ORDER) $(DOOR_ORDER), \
         $(COMMON_ORDER) common/run $(addprefix worker/,library exec pool data/source data/pieces \
             data/share data/shuffle data post) worker, \
         client/library worker/pool, worker/library client/shared/proxy client/web/api, \
         worker/library $(DOOR_ORDER)
PURE := $(call below,broker/core broker/cluster/raft) \
        $(call object,$(patsubst %,common/*/stint_%.c,cause error full launch meta need peer pack reason \
                                                      sum text title wire words zone))

#  The simulator: the broker's own pure objects, and a world around them.
SIM := $(call object,tests/sim/*.c broker/backup/backups.c broker/store/store_verify.c \
                      worker/pool/launches.c worker/pool/survey.c \
                      $(addprefix common/*/stint_,backup.c log.c say.c units.c))

all: $(PROGRAMS) $(B)/libstint.a $(B)/libstint.so

$(B)/stint-broker: $(BROKER)
$(B)/scrambled-broker: $(BROKER) $(T)/chaos/scramble.o
$(B)/scrambled-broker: EXTRA = $(foreach name,wire_text wire_put full_text,-Xlinker --wrap=stint_$(name))
$(B)/stint-worker: $(WORKER) $(B)/libstint.a
$(B)/stint: $(B)/client/cli/main.o $(B)/client.a $(B)/libstint.a $(B)/lazy.a
$(B)/stint: private LIB_LIBS = -Wl,--exclude-libs,lazy.a $(shell pkg-config --libs libsodium)
$(B)/stint-web: $(WEB) $(B)/client.a $(B)/libstint.a
$(B)/stint-web: EXTRA = $(HTTP_LIBS) -ljansson
$(B)/stint-door: $(DOOR) $(B)/client.a $(B)/libstint.a
$(B)/stint-door: EXTRA = $(DOOR_LIBS)
$(B)/stint-data: $(DATA) $(B)/libstint.a
$(B)/stint-data: EXTRA = $(DATA_LIBS)
$(B)/check: $(CHECK) $(WHOLE) $(filter-out %/main.o,$(WEB) $(DOOR) $(DATA))
$(B)/check: EXTRA = -lcriterion $(DOOR_LIBS) $(DATA_LIBS)
$(BENCHES): $(B)/%: $(T)/bench/%.o $(BENCH_PARTS) $(WHOLE)
$(B)/bench_peers: $(T)/bench/bench_tasks.o $(call object,tests/peers/*.c) $(BENCH_PARTS) $(WHOLE)
$(B)/bench_peers: EXTRA = -lssl -lcrypto
$(CRASHES): $(B)/%: $(T)/chaos/%.o $(T)/chaos/history.o $(B)/libstint.a
$(CHAOSES): $(B)/%: $(T)/chaos/%.o $(CHAOS_PARTS) $(WHOLE)
$(SOAKS): $(B)/%: $(T)/chaos/%.o $(T)/chaos/zmtp.o $(B)/libstint.a
$(PARTS): $(B)/%: $(T)/sanitize/%.o $(T)/support/must_alone.o $(WHOLE)
$(B)/sim: $(SIM) $(PURE)
$(B)/tables: $(call object,tests/codegen/tables*.c) $(WHOLE) $(filter-out %/main.o,$(WEB) $(DOOR))
$(B)/tables: EXTRA = $(DOOR_LIBS)

$(PROGRAMS) $(BENCHES) $(B)/bench_peers $(CRASHES) $(CHAOSES) $(SOAKS) $(PARTS) $(B)/check $(B)/sim $(B)/tables \
$(B)/scrambled-broker:
	@echo "  link  $@"
	$(Q)$(CC) $(LINK) -pie -o $@ $^ $(LIB_LIBS) $(EXTRA) $(LDLIBS)

#  A target goes by the name that libFuzzer calls, with its mutator if it has one, and with
#  no more of the product than it needs.
$(FUZZERS): $(B)/%: $(T)/fuzz/%.o $(B)/fuzzed.a
	@echo "  link  $@"
	$(Q)$(CC) $(LINK) -fsanitize=fuzzer -Wl,--defsym=LLVMFuzzerTestOneInput=$* -o $@ \
	    $(filter %.o,$^) $(B)/fuzzed.a $(LIB_LIBS) $(LDLIBS)

$(B)/fuzz_wire $(B)/fuzz_journal: $(T)/fuzz/mutate_values.o
$(B)/fuzz_session $(B)/fuzz_peer: $(T)/fuzz/mutate_steps.o
$(B)/fuzz_session: $(T)/fuzz/draw_step.o $(T)/fuzz/draw_mark.o
$(B)/fuzz_zap $(B)/fuzz_peer: $(T)/fuzz/restart_poll.o
$(B)/fuzz_web: $(addprefix $(B)/client/web/,web_action.o web_want.o)
$(B)/fuzz_web: LDLIBS += -ljansson
$(B)/fuzz_api: $(call below,client/web/api client/shared/proxy) $(HTTP_DAEMON)
$(B)/fuzz_api: LDLIBS += $(HTTP_LIBS)
$(B)/fuzz_pieces: $(filter-out %/main.o,$(DATA))
$(B)/fuzz_pieces: LDLIBS += $(DATA_LIBS)
$(B)/fuzz_post: $(addprefix $(B)/worker/,post/post_answer.o post/post_headers.o \
                                          post/post_secret.o exec/buffer.o)
$(B)/fuzz_door: $(addprefix $(B)/client/door/zguide/door_,body.o name.o speech.o)
$(filter $(B)/fuzz_sqs_%,$(FUZZERS)): $(T)/fuzz/draw_sqs.o \
    $(patsubst %,$(B)/client/door/sqs/sqs_%.o,access answer attribute fault form message policy \
                                         queue receipt request signature text)
$(B)/fuzz_sqs_%: LDLIBS += -ljansson -lnettle

$(B)/libstint.a: $(LIBSTINT)
$(B)/client.a: $(filter-out %/main.o,$(CLIENT))
$(B)/lazy.a: $(LAZY)
$(B)/fuzzed.a: $(FUZZED)
$(B)/%.a:
	@echo "  link  $@"
	$(Q)rm -f $@ && $(AR) rcs $@ $^

$(B)/libstint.so: $(LIBSTINT)
	@echo "  link  $@"
	$(Q)$(CC) $(LINK) -shared -Wl,-soname,libstint.so.0 -o $@ $^ $(LIB_LIBS) $(LDLIBS)

#  What LD_PRELOAD names: one makes the disk fail, one writes down what the disk is told,
#  one makes processes late, one teaches valgrind a call, one counts allocations.
SHIMS := $(addprefix $(B)/,io_fault.so chaos_disk.so delays.so pidfd.so count_alloc.so)
$(B)/io_fault.so $(B)/chaos_disk.so $(B)/delays.so: $(B)/%.so: $(T)/chaos/%.o
$(B)/pidfd.so: $(T)/sanitize/pidfd.o
$(B)/count_alloc.so: $(T)/bench/count_alloc.o
$(SHIMS):
	@echo "  link  $@"
	$(Q)$(CC) $(LINK) -shared -o $@ $^ $(LDLIBS)

#  Builds the programs, and the tools that the scripts tests/e2e/e2e_*.sh use.
scenes: all $(CRASHES) $(CHAOSES) $(SOAKS) $(SHIMS) $(B)/scrambled-broker

#  These tests and the examples include the installed headers as users do.
USER_INCLUDES := -Iclient/library -Iworker/library -Itests/released
$(T)/released/%: INCLUDES += $(USER_INCLUDES)

$(FLAGS_STAMP):
	@mkdir -p $(@D) && rm -f $(@D)/flags.* && touch $@

#  Objects do not name the folder of their clone, so that other clones find them in the cache.
#  ccache needs the system's headers in the dependency file; they would only slow make down.
CACHED := tests/cache.sh
compile = $(CACHED) $(CC) $(COMPILE) -fdebug-prefix-map="$$PWD"=. -MD -MP -MF $@.all -c -o $@ $1 && \
          sed -E 's,(^| )/usr/(include|lib)/[^ ]*,,g; /^ \\$$/d' $@.all > $(basename $@).d

#  The assembler includes the files of the page, so neither the compiler nor ccache sees them.
$(B)/client/web/web_page.o: $(wildcard client/web/page/*)
$(B)/client/web/web_page.o: CACHED :=

SOURCE = $<
$(B)/%.o: %.c $(FLAGS_STAMP) | $(B)/raft
	$(Q)echo "  cc    $<"; [ -d $(@D) ] || mkdir -p $(@D); \
	$(call compile,$(patsubst %.gch,-include %,$(lastword $(filter %.gch,$^))) $(SOURCE))

#  Parsing headers is much of the work in some folders, so these have theirs precompiled, with the
#  flags of their objects. gcc ignores such a header if another version wrote it; clang would fail.
#  make warnings uses none, and thus detects a missing include. ccache trusts the checksum, so a
#  build that is killed must leave the right one or none.
$(B)/%/precompiled.h.gch: $(FLAGS_STAMP) | $(B)/raft
	@mkdir -p $(@D) && echo "  pch   $*" && printf '#include "%s"\n' $(PRECOMPILED_$*) > $(basename $@)
	$(Q)rm -f $@.sum && $(call compile,$(basename $@)) && sha256sum < $@ > $@.new && mv $@.new $@.sum

$(foreach folder,$(PRECOMPILED),$(eval $(call below,$(folder)): $(B)/$(folder)/precompiled.h.gch))

#  This file says whether the build uses libraft, "yes" or "no". Only RAFT=no turns a yes into a
#  no, so that a build does not lose its clusters under sudo, with another PKG_CONFIG_PATH.
$(B)/raft: packages
	@mkdir -p $(@D); old=$$(cat $@ 2> /dev/null); new=no; \
	case $(RAFT),$$old in no,*) ;; static,* | *,yes) new=yes ;; \
	    *) ! sh tests/packages.sh --check raft || new=yes ;; esac; \
	[ $$new = yes ] || echo 'stint: building without libraft: a single broker, which refuses --cluster'; \
	[ $$new = "$$old" ] || echo $$new > $@

#  The answer comes after make has chosen the objects, so those of the other answer are empty.
WITH_RAFT := $(addprefix $(B)/broker/cluster/raft/,replica.o replica_raft.o replica_memory.o replica_library.o)
WITHOUT_RAFT := $(B)/broker/cluster/raft/replica_absent.o
source_if_raft = $(if $(filter $1,$(file < $(B)/raft)),$<,-w -x c - < /dev/null)
$(WITH_RAFT): SOURCE = $(call source_if_raft,yes)
$(WITHOUT_RAFT): SOURCE = $(call source_if_raft,no)
$(WITH_RAFT) $(WITHOUT_RAFT): $(B)/raft

-include $(wildcard $(SOURCES:%.c=$(B)/%.d) $(PRECOMPILED:%=$(B)/%/precompiled.h.d))

#  ---------------------------------------------------------------------------------
#  Debian packages: only those that the goals need. Test scripts name their own.

GOALS := $(or $(MAKECMDGOALS),all)
TIERS_test := main
TIERS_test-long := system clients sanitize mutants source packages
TIERS_test-all := $(TIERS_test) $(TIERS_test-long)
TEST_GOALS := test test-long test-all test-platforms $(TIERS_test-all:%=test-%)
TIERS := $(foreach goal,$(filter $(TEST_GOALS),$(GOALS)),$(or $(TIERS_$(goal)),$(goal:test-%=%)))
for_goals = $(if $(filter $2,$(GOALS) $(TIERS:%=test-%)),$1)
PACKAGES := build cache man $(if $(filter no,$(RAFT)),,raft) $(filter demo deb dist html valgrind,$(GOALS)) \
            $(call for_goals,test,$(TEST_GOALS) soak proof check links lint tidy) \
            $(call for_goals,unit,test-main test-system test-sanitize %coverage check %/check \
                                  objects warnings tidy lint proof) \
            $(call for_goals,check,check warnings tidy cppcheck format%) \
            $(call for_goals,fuzz,fuzz fuzzers test-sanitize proof) \
            $(call for_goals,tls,check objects warnings tidy lint) $(if $(PEERS_TOO),tls) \
            $(call for_goals,compare,compare proof)
RUN_TESTS = tests/run.sh --build $(B) --only '$(value E2E)'

packages:
	@sh tests/packages.sh $(PACKAGES)
ifneq ($(and $(PACKAGES),$(TIERS)),)
	@names=$$($(RUN_TESTS) --packages $(TIERS)) && sh tests/packages.sh $$names
endif

#  ---------------------------------------------------------------------------------
#  Tests

HOUSE := layers lengths guards banned purity planted tables-check links

#  The programs of each tier. All tiers of the goals share one run of tests/run.py.
BUILD_main := all $(B)/check $(B)/sim
BUILD_system := scenes $(B)/check
BUILD_clients := scenes
BUILD_sanitize := sanitized
BUILD_mutants := $(B)/sim
BUILD_source := all $(B)/tables
BUILD_packages := all
BUILD_platforms := all $(B)/scrambled-broker expire-libraries

#  These scripts take the newest releases, so they install anew when their stamp is a day old.
expire-libraries:
	@for stamp in $(wildcard $(patsubst %,.build/%/installed,django* hooks* newest servers spark versions/*)); do \
	    find $$stamp -mtime +0 -delete; done

$(TEST_GOALS): run-tiers ; @:

run-tiers: $(foreach tier,$(TIERS),$(BUILD_$(tier))) $(if $(DELAYS),$(B)/delays.so)
	@$(RUN_TESTS) $(if $(JOBS),--jobs $(JOBS)) $(TIERS)

sanitized: | packages
	@$(MAKE) MODE=asan B=.build/asan all .build/asan/check
	@$(MAKE) MODE=tsan B=.build/tsan watched
	@$(MAKE) MODE=fuzz B=.build/fuzz CC=clang fuzzers

test-fresh:
	@tests/make/fresh.sh $(SYSTEMS)

release-check:
	@tests/make/release.sh

check: $(HOUSE) format-check warnings tidy cppcheck
	@echo 'check: ok'

lengths guards banned:
	@awk -f tests/lint/$(@:lengths=length).awk $(C_FILES) && echo '$@: ok'

BY_ORDER = awk -v order='$(ORDER)' -v features='$(FEATURES)' -v pure='$(PURE_FOLDERS)' \
               -v installed='$(HEADERS)' -v build=$(B) -f tests/lint/order.awk

CALLERS = $(filter-out $(LAZY),$(call below,common broker worker client))

layers: calls
	@$(BY_ORDER) -f tests/lint/layers.awk $(C_FILES)
	@python3 -B tests/lint/package_layers.py
	@nm --quiet -A $(CALLERS) | awk -v build=$(B) -f tests/lint/cycles.awk \
	    - .github/SOURCE.md $(PRODUCT_FILES) && echo '$@: ok'

calls: $(CALLERS)
	@nm --quiet -A $^ | $(BY_ORDER) -f tests/lint/calls.awk

guards: C_FILES += $(SCRIPTS)

#  The simulator with new seeds, and the planted bugs that it must detect.
sim: $(B)/sim
	@$(B)/sim $(if $(SEED),--seed $(SEED)) --seconds $(or $(SIM_SECONDS),20)

PLANT = CC='$(CACHED) $(CC)' COMPILE='$(COMPILE)' LINK='$(LINK)' LIBS='$(LIB_LIBS)' \
        OBJECTS='$(SIM) $(PURE)'

mutants: $(B)/sim
	@$(PLANT) tests/sim/mutants.sh $(B) $(MUTANT)

seeds: $(B)/sim
	@$(PLANT) tests/sim/mutants.sh $(B) --renew $(MUTANT)

#  The lines of code that the planted bugs replace still exist.
planted: | $(B)/raft
	@$(PLANT) tests/sim/mutants.sh $(B) --none

purity: $(PURE)
	@sh tests/lint/purity.sh $(B)/pure.ro $^

format: | packages
	clang-format -i $(C_FILES)

format-check: | packages
	@clang-format --dry-run --Werror $(C_FILES) && echo 'format: ok'

#  Documents and packages repeat parts of the tables in C, which tests/codegen/tables.h explains.
TABLED = $(shell grep -rlI --exclude-dir=node_modules 'begin table ' README.md common broker client worker examples)

#  A Helm chart reads only its own folder, so it has a copy of the alerting rules.
tables tables-check: $(B)/tables
	@$(if $(filter tables,$@),cp,diff -u) client/web/rules.yml examples/chart/rules.yml || \
	    { echo '$@: examples/chart/rules.yml is outdated; run make tables'; exit 1; }
	@$(B)/tables $(if $(filter tables,$@),write,check) $(TABLED) && echo '$@: ok'

MARKDOWN = README.md $(shell find .github broker client common examples tests worker \
                                  -name node_modules -prune -o -name '*.md' -print)

links: | packages
	@tests/lint/links.py $(MARKDOWN) tests/sim/*.c && echo '$@: ok'

#  The usual linters, on new files only; make check looks at all files in C. They use clang, not CC.
lint tidy: STANDARD = c2x
LINT = . tests/tools.sh && COMPILE='$(COMPILE) $(USER_INCLUDES)' "$$PYTHON" tests/lint/lint.py

lint: | $(B)/raft
	@$(LINT)

#  Both compilers, each in a folder of its own, with every warning an error.
warnings: | packages
	@$(MAKE) B=.build/gcc CC=gcc CFLAGS=-Werror PRECOMPILED= objects
	@$(MAKE) B=.build/clang CC=clang CFLAGS=-Werror objects
	@echo 'warnings: ok, none with gcc and clang'

objects: $(SOURCES:%.c=$(B)/%.o)

tidy: | $(B)/raft
	@$(LINT) $(SOURCES) && echo 'tidy: ok'

#  cppcheck has stamps of its own, which get a folder for each version and set of options.
CPPCHECK = cppcheck --quiet --std=c11 --error-exitcode=1 --inline-suppr --max-configs=4 \
    --enable=warning,performance,portability \
    --suppress=missingIncludeSystem --suppress=normalCheckLevelMaxBranches \
    '-DTest(suite,name,...)=void suite\#\#_\#\#name (void)' '-DTestSuite(...)=struct s' \
    --include="/usr/include/$$($(CC) -print-multiarch)/sys/queue.h" \
    -D_GNU_SOURCE -DRAFT_VERSION_NUMBER=2200 $(INCLUDES) $(USER_INCLUDES)

cppcheck: | packages
	@cache=$$(tests/cache.sh --folder); sum=$$({ cppcheck --version; echo $(CPPCHECK); } | cksum); \
	stamps=$${cache:-.build}/cppcheck/$${sum% *}; mkdir -p "$$stamps" && \
	flock "$$stamps" $(CPPCHECK) -j $$(nproc) --cppcheck-build-dir="$$stamps" $(SOURCES) && echo 'cppcheck: ok'

#  The counts of earlier runs are removed first, so that the table shows this run's.
coverage:
	@find .build -name "*.gcda" -delete
	@$(MAKE) MODE=coverage B=.build/coverage .build/coverage/check
	@.build/coverage/check
	@gcov -b -c -t $(PURE:$(B)/%=.build/coverage/%) > .build/coverage/pure.gcov
	@awk -f tests/lint/coverage.awk .build/coverage/pure.gcov

#  Each target in its turn; FUZZ=wire is that target only.
fuzz:
	@$(MAKE) MODE=fuzz B=.build/fuzz CC=clang fuzzers
	@SECONDS_EACH=$(or $(SECONDS),30) tests/fuzz/fuzz.sh .build/fuzz

fuzzers: $(FUZZERS)

#  Of what parses the bytes of peers and of the journal, as far as the corpora come.
PARSERS := $(patsubst %,$(B)/%.o,common/proto/stint_pack common/proto/stint_wire \
             $(addprefix broker/core/,journal/journal journal/record \
                                   journal/record_items apply/apply apply/apply_check))

fuzz-coverage:
	@find .build -name "*.gcda" -delete
	@$(MAKE) MODE=coverage B=.build/coverage .build/coverage/check
	@.build/coverage/check --filter 'corpus/*'
	@gcov -b -c -t $(PARSERS:$(B)/%=.build/coverage/%) > .build/coverage/parsers.gcov
	@awk -f tests/lint/coverage.awk .build/coverage/parsers.gcov

#  The programs that ThreadSanitizer watches.
watched: $(addprefix $(B)/,stint stint-broker stint-worker crash_client crash_worker crash_check) $(PARTS)

tsan:
	@$(MAKE) MODE=tsan B=.build/tsan watched
	@tests/sanitize/tsan.sh .build/tsan

valgrind:
	@$(MAKE) MODE=debug B=.build/debug all .build/debug/pidfd.so
	@tests/sanitize/valgrind.sh .build/debug

#  ---------------------------------------------------------------------------------
#  Shows

demo: all
	@STINT_BIN="$$(realpath $(B))" bash examples/demo.sh

bench: all $(BENCHES) $(PEERS_TOO) $(B)/crash_fill $(B)/soak_workers $(B)/soak_handshake \
       $(B)/count_alloc.so
	@STINT_BIN="$$(realpath $(B))" bash tests/bench/bench.sh

#  The shell's own SECONDS is another one, so it gets a name, and scripts do not inherit it.
unexport SECONDS

soak: scenes
	@SOAK_SECONDS=$(or $(SECONDS),600) STINT_BIN="$$(realpath $(B))" bash tests/chaos/soak.sh

#  Everything that tries to lose a task, for an hour or SECONDS=n; ends with a table.
proof: scenes $(B)/sim $(B)/check
	@$(MAKE) MODE=fuzz B=.build/fuzz CC=clang fuzzers
	@PROOF_SECONDS=$(or $(SECONDS),3600) STINT_BIN="$$(realpath $(B))" bash tests/chaos/proof.sh

compare: scenes
	@STINT_BIN="$$(realpath $(B))" bash tests/chaos/compare_beanstalkd.sh

#  ---------------------------------------------------------------------------------
#  Installation

VERSION = $(shell sed -n 's/^\#define STINT_VERSION "\(.*\)"/\1/p' common/stint.h)
HEADERS := common/stint.h $(addprefix client/library/stint_,client.h client_admin.h \
               client_tasks.h client_sets.h client_schedule.h client_lock.h client_key.h \
               client_meta.h client_pieces.h client_step.h client_loop.h client_marks.h terms.h) \
           $(addprefix worker/library/stint_,worker.h worker_key.h worker_meta.h)
MAN3 := $(patsubst %,$(B)/man/%.3,$(notdir $(HEADERS)))
MANUAL := $(wildcard common/docs/*.md)
MAN_NAMES = $(shell sed -n 's/^<!-- man \([^:]*\):.*/\1/p' $(MANUAL))
MAN_DATE = LC_ALL=C date -u $(if $(SOURCE_DATE_EPOCH),-d @$(SOURCE_DATE_EPOCH),-r common/stint.h)
SHARE := client/web/rules.yml client/web/grafana.json
LIBDIR ?= $(PREFIX)/lib

#  Escapes the spaces in a path for the shell.
escape = $(subst $() ,\ ,$1)
TO := $(call escape,$(DESTDIR)$(PREFIX))
LIB := $(call escape,$(DESTDIR)$(LIBDIR))

all: $(MAN3) $(B)/man/converted

#  Each public header is the source of a man page in section 3.
vpath %.h $(sort $(dir $(HEADERS)))
$(B)/man/%.3: % common/docs/tools/manual.awk common/docs/c-examples.md
	@mkdir -p $(@D) && echo "  man   $<"
	$(Q)awk -v date="$$($(MAN_DATE) '+.Dd %B %-d, %Y')" -v examples=$(lastword $^) \
	    -f common/docs/tools/manual.awk $< > $@

#  The other sections are converted together, because each page uses the names of the others.
$(B)/man/converted: $(MANUAL) $(wildcard common/docs/tools/man.*) common/stint.h | packages
	$(Q)rm -f $@; if command -v lowdown > /dev/null; then echo '  man   common/docs'; \
	    common/docs/tools/man.sh $(@D) $(VERSION) "$$($(MAN_DATE) +%F)" $(MANUAL) && touch $@; \
	else echo 'stint: building without lowdown: no man pages; the manual is in common/docs'; fi

#  Shells look for a file named after the program that they complete.
ZSH_FOLDER ?= $(PREFIX)/share/zsh/site-functions
ZSH := $(call escape,$(DESTDIR)$(ZSH_FOLDER))
BASH := $(TO)/share/bash-completion/completions
FISH := $(TO)/share/fish/vendor_completions.d
COMPLETIONS := $(addprefix $(BASH)/,$(notdir $(PROGRAMS))) $(ZSH)/_stint \
               $(patsubst %,$(FISH)/%.fish,$(notdir $(PROGRAMS)))

#  The dynamic linker looks for libraries in a cache, which root renews. What a package is
#  made of (DESTDIR) is not installed yet.
LDCONFIG ?= PATH="$$PATH:/usr/sbin:/sbin" ldconfig
RENEW_CACHE = $(if $(DESTDIR),,@[ "$$(id -u)" -ne 0 ] || $(LDCONFIG))

install: all
	install -D -m 755 -t $(TO)/bin $(PROGRAMS)
	install -D -m 644 -t $(TO)/include $(HEADERS)
	install -D -m 644 -t $(LIB) $(B)/libstint.a
	install -m 755 $(B)/libstint.so $(LIB)/libstint.so.$(VERSION)
	ln -sf libstint.so.$(VERSION) $(LIB)/libstint.so.0
	ln -sf libstint.so.0 $(LIB)/libstint.so
	install -d $(LIB)/pkgconfig
	sed -e 's|@PREFIX@|$(PREFIX)|' -e 's|@LIBDIR@|$(LIBDIR)|' -e 's|@VERSION@|$(VERSION)|' \
	    -e 's|@MSGPACK@|$(MSGPACK)|' -e '/^[a-z]*=/s/ /\\ /g' \
	    common/stint.pc.in > $(LIB)/pkgconfig/stint.pc
	install -D -m 644 -t $(TO)/share/man/man3 $(MAN3)
	for page in $(notdir $(MAN3)); do \
	    for name in $$(sed -n 's/^\.Nm \([a-z0-9_]*\)\( ,\)*$$/\1/p' $(B)/man/$$page); do \
	        ln -sf $$page $(TO)/share/man/man3/$$name.3 || exit; \
	    done; \
	done
	[ ! -e $(B)/man/converted ] || for page in $(MAN_NAMES); do \
	    install -D -m 644 -t $(TO)/share/man/man$${page#*.} $(B)/man/$$page || exit; \
	done
	install -d $(BASH) $(FISH) $(ZSH)
	$(B)/stint completion zsh > $(ZSH)/_stint
	for name in $(notdir $(PROGRAMS)); do \
	    $(B)/stint completion bash > $(BASH)/$$name || exit; \
	    $(B)/stint completion fish > $(FISH)/$$name.fish || exit; \
	done
	chmod 644 $(COMPLETIONS) $(LIB)/pkgconfig/stint.pc
	install -D -m 644 -t $(TO)/share/stint $(SHARE)
	$(RENEW_CACHE)

uninstall:
	rm -f $(addprefix $(TO)/,$(addprefix bin/,$(notdir $(PROGRAMS))) \
	    $(addprefix include/,$(notdir $(HEADERS))) $(addprefix share/stint/,$(notdir $(SHARE))) \
	    $(addprefix share/man/man[178]/,$(MAN_NAMES)) share/man/man3/stint[._]*3) \
	    $(addprefix $(LIB)/,libstint.a libstint.so* pkgconfig/stint.pc) $(COMPLETIONS)
	$(RENEW_CACHE)

#  Debian's tools run this Makefile again, in a copy of the sources.
deb: | packages
	@.packages/build.sh .build/packages

#  For each processor, the script runs this Makefile again with a cross-compiler.
dist: | packages
	+@.packages/dist/dist.sh .build/dist $(ARCHITECTURES)

html: $(MAN3) | packages
	@common/docs/tools/website.py .build/html $(MAN3)

clean:
	rm -rf .build

help:
	@sed -n '/^#/!q; s/^#  \{0,1\}//p' Makefile

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.PHONY: all scenes watched packages $(TEST_GOALS) run-tiers test-fresh release-check sanitized check $(HOUSE) \
        expire-libraries tables calls format format-check lint warnings objects \
        tidy cppcheck coverage sim mutants seeds fuzz fuzzers fuzz-coverage tsan valgrind demo bench soak proof \
        compare install uninstall deb dist html clean help
