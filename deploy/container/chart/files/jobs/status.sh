#!/bin/bash
# Prints `baton status`. After a start, the NameNodes need some time to leave safe mode.
until baton status >/dev/null || ((SECONDS > 120)); do sleep 5; done
exec baton status
