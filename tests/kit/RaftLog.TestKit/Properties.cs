using CsCheck;

namespace RaftLog.TestKit;

/// <summary>
/// Property tests with repeatable inputs. CsCheck's own <c>Sample</c> seeds itself from the clock, so a commit could
/// pass once and fail the next time. Here the inputs follow from <see cref="RandomRuns.Seed"/>, and CsCheck only
/// shrinks a failure.
/// </summary>
internal static class Properties
{
    private const int RunsDefault = 100;
    private const int ShrinkRuns = 1000;

    internal static void ForAll<T>(this Gen<T> inputs, Action<T> assert, int runs = RunsDefault)
    {
        var random = new PCG(stream: 1, RandomRuns.Seed);
        for (var run = 0; run < RandomRuns.Scale(runs); run++)
        {
            var seed = random.ToString();
            try
            {
                assert(inputs.Generate(random, null, out _));
            }
            catch (Exception)
            {
                TestContext.Current.TestOutputHelper?.WriteLine(
                    $"Run {run} failed. Repeat it with {RandomRuns.Variables}."
                );
                inputs.Sample(assert, seed: seed, iter: ShrinkRuns, threads: 1);
                throw;
            }
        }
    }

    internal static void ForAll<T>(this Gen<T> inputs, Func<T, bool> holds, int runs = RunsDefault) =>
        inputs.ForAll(input => Assert.True(holds(input)), runs);

    internal static void ForAll<T1, T2>(this Gen<(T1, T2)> inputs, Action<T1, T2> assert, int runs = RunsDefault) =>
        inputs.ForAll(input => assert(input.Item1, input.Item2), runs);

    internal static void ForAll<T1, T2>(this Gen<(T1, T2)> inputs, Func<T1, T2, bool> holds, int runs = RunsDefault) =>
        inputs.ForAll(input => holds(input.Item1, input.Item2), runs);

    internal static void ForAll<T1, T2, T3>(
        this Gen<(T1, T2, T3)> inputs,
        Action<T1, T2, T3> assert,
        int runs = RunsDefault
    ) => inputs.ForAll(input => assert(input.Item1, input.Item2, input.Item3), runs);

    internal static void ForAll<T1, T2, T3>(
        this Gen<(T1, T2, T3)> inputs,
        Func<T1, T2, T3, bool> holds,
        int runs = RunsDefault
    ) => inputs.ForAll(input => holds(input.Item1, input.Item2, input.Item3), runs);

    internal static void ForAll<T1, T2, T3, T4>(
        this Gen<(T1, T2, T3, T4)> inputs,
        Action<T1, T2, T3, T4> assert,
        int runs = RunsDefault
    ) => inputs.ForAll(input => assert(input.Item1, input.Item2, input.Item3, input.Item4), runs);

    internal static void ForAll<T1, T2, T3, T4, T5, T6>(
        this Gen<(T1, T2, T3, T4, T5, T6)> inputs,
        Action<T1, T2, T3, T4, T5, T6> assert,
        int runs = RunsDefault
    ) =>
        inputs.ForAll(
            input => assert(input.Item1, input.Item2, input.Item3, input.Item4, input.Item5, input.Item6),
            runs
        );
}
