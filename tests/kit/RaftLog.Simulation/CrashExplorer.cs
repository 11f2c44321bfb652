namespace RaftLog.Simulation;

/// <summary>
/// Cuts the power at every point of a scenario and runs recovery on the states that can be left behind (in the spirit
/// of ALICE and CrashMonkey).
/// </summary>
public static class CrashExplorer
{
    /// <summary>
    /// Runs <paramref name="scenario"/> on <paramref name="disk"/>. Before each disk change, and after the last, passes
    /// every crash state (or a sample) to <paramref name="recover"/>, which throws if a durability guarantee is
    /// violated. Recovery runs in the middle of the scenario, so shared variables can track the data acknowledged so
    /// far.
    /// </summary>
    /// <exception cref="CrashStateException">
    /// Recovery failed. The message names the operation and the crash state.
    /// </exception>
    public static CrashExploration Explore(
        SimulatedDisk disk,
        int statesPerPointMax,
        Action<SimulatedDisk> scenario,
        Action<SimulatedDisk> recover
    )
    {
        var points = 0;
        var states = 0;
        disk.BeforeChange = (operation, path) => Check($"{operation} {path}");
        try
        {
            scenario(disk);
        }
        finally
        {
            disk.BeforeChange = null;
        }

        Check("the end");
        return new CrashExploration(points, states);

        void Check(string next)
        {
            var state = 0;
            foreach (var crashed in disk.EnumerateCrashStates(statesPerPointMax))
            {
                try
                {
                    recover(crashed);
                }
                catch (Exception e)
                {
                    throw new CrashStateException(
                        $"power cut at point {points} (before {next}), state {state}: {e.Message}",
                        e
                    );
                }

                state++;
            }

            points++;
            states += state;
        }
    }
}

/// <summary>The coverage of an exploration.</summary>
/// <param name="Points">The number of crash points.</param>
/// <param name="States">The number of crash states recovered.</param>
public sealed record CrashExploration(int Points, int States);

/// <summary>Recovery from a crash state violated a guarantee.</summary>
public sealed class CrashStateException(string message, Exception inner) : Exception(message, inner);
