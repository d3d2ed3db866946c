/*
 * A JVM agent for TroubledNameNode.java. It prolongs a garbage collection, so that all Java threads
 * wait at a real safepoint while the VM thread computes, as they do on a large heap. It uses only a
 * fifth of a processor, because other test clusters run on the same machine.
 */
#include <jvmti.h>
#include <time.h>

#define BUSY_NS 2000000L
#define REST_NS 8000000L

static volatile long long extra_ns;

static long long now_ns(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000LL + time.tv_nsec;
}

static void JNICALL prolong(jvmtiEnv *jvmti) {
  long long end_ns = now_ns() + extra_ns;
  extra_ns = 0;
  while (now_ns() < end_ns) {
    long long rest_at_ns = now_ns() + BUSY_NS;
    while (now_ns() < rest_at_ns) continue;
    nanosleep(&(struct timespec){.tv_nsec = REST_NS}, NULL);
  }
}

JNIEXPORT void JNICALL Java_TroubledNameNode_prolongNextCollection(JNIEnv *jni, jclass type,
                                                                   jint seconds) {
  extra_ns = seconds * 1000000000LL;
}

JNIEXPORT jint JNICALL Agent_OnLoad(JavaVM *vm, char *options, void *reserved) {
  jvmtiEnv *jvmti;
  jvmtiCapabilities capabilities = {.can_generate_garbage_collection_events = 1};
  jvmtiEventCallbacks callbacks = {.GarbageCollectionStart = prolong};
  jvmtiEvent event = JVMTI_EVENT_GARBAGE_COLLECTION_START;
  return (*vm)->GetEnv(vm, (void **)&jvmti, JVMTI_VERSION_1_0) ||
         (*jvmti)->AddCapabilities(jvmti, &capabilities) ||
         (*jvmti)->SetEventCallbacks(jvmti, &callbacks, sizeof callbacks) ||
         (*jvmti)->SetEventNotificationMode(jvmti, JVMTI_ENABLE, event, NULL);
}
