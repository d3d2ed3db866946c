# shellcheck shell=bash
# ensemble.sh ZOO_CFG: checks that every coordination server in the file, Java's or Baton's, is
# serving. Exits with 1 if one is not. Needs only bash.
lines() { sed 's/^[[:space:]]*//; s/[[:space:]]*$//' "$@"; }
value() { lines "$cfg" | sed -n "s/^$1 *= *//p" | tail -n 1; }

ask() { # host, port
  timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf srvr >&3 && cat <&3' "$1" "$2" 2>/dev/null |
    sed -n 's/^Mode: //p'
}

cfg=$1
data=$(value dataDir)
own=$(cat "$data/myid" 2>/dev/null)
list=$(value dynamicConfigFile)
case $list in
  '') list=$cfg ;;
  /*) ;;
  *) list=$(dirname "$cfg")/$list ;;
esac
servers=$(lines "$list" | sed -n 's/^server\.\([0-9]*\) *= */\1 /p')
if [ -z "$servers" ] && [ "$list" != "$cfg" ]; then
  echo "found no servers in $list, which dynamicConfigFile names in $cfg"
  exit 1
fi
if [ -z "$servers" ]; then
  address=$(value clientPortAddress)
  [ -n "$address" ] || echo 'no clientPortAddress'
  own=1 servers="1 ${address:-127.0.0.1}:"
fi

result=0
while read -r id line; do
  host=${line%%:*}
  case $line in '['*) host=${line%%]*} host=${host#[} ;; esac
  case $line in *';'*) port=${line##*[;:]} ;; *) port=$(value clientPort) ;; esac
  mode=$(ask "$host" "$port")
  [ -n "$mode" ] || result=1
  echo "$host:$port ${mode:-does not serve}$([ "$id" != "$own" ] || echo ', this host')"
done <<<"$servers"
stat -Lc 'data of %U:%G' "$data/version-2"
exit $result
