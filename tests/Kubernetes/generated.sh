# shellcheck shell=bash
# The stories of drawn applications, for stories.sh. The folder $PRAETOR_SIM_EXPORT has a file for each seed.
: "${here:?}"

permissive='[{"Kind": "mesh", "AllowEnablingPermissiveMutualTLS": true}]'

# run_seed SEED STEPS [FAULT...]
run_seed() { python3 "$here/generated.py" "${PRAETOR_SIM_EXPORT:?}/$1.json" "${@:2}"; }

generated() {
  local seed
  install --set mesh.enabled=true --set server.replicas=1 --set-json "mesh.configEntries=$permissive"
  check "permissive mode may be used" eventually inside praetor config read -kind=mesh -name=mesh
  for seed in ${PRAETOR_REAL_SEEDS:-7 11 14}; do
    check "the mesh changes no allowed call of the seed $seed" run_seed "$seed" "${PRAETOR_STEPS:-3}"
    sed 's/^/        /' check.out
  done
}

# The last release can route by accounts, and the judge must find the faults of that.
generated_previous() {
  chart=${PRAETOR_PREVIOUS_CHART:?} install --set image.tag=previous --set mesh.enabled=true,mesh.routing=accounts \
    --set server.replicas=1 --set-json "mesh.configEntries=$permissive"
  check "permissive mode may be used" eventually inside praetor config read -kind=mesh -name=mesh
  check "calls reach the wrong pod, the wrong port, and no pod of their own account" \
    run_seed 14 1 WrongPod WrongPort LostWithinAccount
  sed 's/^/        /' check.out
}
