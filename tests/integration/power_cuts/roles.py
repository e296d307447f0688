"""Which machines hold the two copies and their witness, and which one is their client."""

from gluster_sidecar.contract.witnesses import FIRST_WITNESS

COPIES = (1, 2)
WITNESS = FIRST_WITNESS
SET = (*COPIES, WITNESS)
CLIENT = 3
