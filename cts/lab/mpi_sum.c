/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An MPI program for the tests: adds the numbers from 1 to 1,000,000 across all ranks.
 *
 * With an argument, the ranks first keep communicating until that file exists on rank 0. */

#include <mpi.h>
#include <stdio.h>
#include <unistd.h>

enum { LAST = 1000000, PAUSE_US = 50000, SETTLE_US = 1000000 };

int
main(int argc, char **argv)
{
    long long own = 0;
    long long sum = 0;
    int is_open = argc < 2;
    int rank;
    int size;

    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    MPI_Barrier(MPI_COMM_WORLD);
    if (rank == 0 && !is_open) {
        (void)puts("waiting");
        (void)fflush(stdout);
    }
    while (!is_open) {
        (void)usleep(PAUSE_US);
        is_open = access(argv[1], F_OK) == 0;
        MPI_Bcast(&is_open, 1, MPI_INT, 0, MPI_COMM_WORLD);
    }
    for (int number = rank + 1; number <= LAST; number += size) {
        own += number;
    }
    MPI_Reduce(&own, &sum, 1, MPI_LONG_LONG, MPI_SUM, 0, MPI_COMM_WORLD);
    if (rank == 0) {
        (void)printf("%d ranks: %lld\n", size, sum);
    }
    /* Over TCP, MPICH 4.0 hangs if a rank finalizes while another still communicates. */
    MPI_Barrier(MPI_COMM_WORLD);
    (void)fflush(stdout);
    (void)usleep(SETTLE_US);
    MPI_Finalize();
    return 0;
}
