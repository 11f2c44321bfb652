using System.Globalization;

namespace RaftLog.TestKit;

/// <summary>
/// The seed and the size of randomized tests. Both are fixed unless the environment sets them, as <c>.ci/run full</c>
/// does.
/// </summary>
internal static class RandomRuns
{
    /// <summary><c>RAFTLOG_TEST_SEED</c>, or 1.</summary>
    internal static ulong Seed { get; } = Read("RAFTLOG_TEST_SEED");

    private static ulong Factor { get; } = Read("RAFTLOG_TEST_SCALE");

    /// <summary>The environment that repeats this run, for failure messages.</summary>
    internal static string Variables => $"RAFTLOG_TEST_SEED={Seed} RAFTLOG_TEST_SCALE={Factor}";

    /// <summary>Multiplies a number of runs by <c>RAFTLOG_TEST_SCALE</c>.</summary>
    internal static int Scale(int runs) => checked(runs * (int)Factor);

    private static ulong Read(string variable) =>
        Environment.GetEnvironmentVariable(variable) switch
        {
            null or "" => 1,
            var text when ulong.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0 => number,
            var text => throw new FormatException(
                $"{variable} is '{text}'. Set it to a positive whole number, or unset it."
            ),
        };
}
