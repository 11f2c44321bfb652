using RaftLog.TestKit;

namespace RaftLog.Exchange;

/// <summary>Counts checks, reports failures, and prints the summary line that CI aggregates.</summary>
internal sealed class Checks
{
    private int _passed;
    private int _failed;
    private int _skipped;

    /// <summary>Runs a check, which passes unless it throws.</summary>
    internal async Task RunAsync(string claim, Func<Task> check)
    {
        try
        {
            await check();
            _passed++;
            Console.WriteLine($"ok   {claim}");
        }
        catch (Exception e)
        {
            // One failed check must not stop the others.
            _failed++;
            Console.WriteLine($"FAIL {claim}: {e.Message}");
        }
    }

    /// <param name="claim">The check.</param>
    /// <param name="why">The missing prerequisite.</param>
    /// <param name="needsKafka">True if that is Apache Kafka's optional folder, and false if it is a tool.</param>
    internal void Skip(string claim, string why, bool needsKafka)
    {
        if (!needsKafka && MissingTools.AreFailures)
        {
            _failed++;
            Console.WriteLine($"FAIL {claim}: {why}");
            return;
        }

        _skipped++;
        Console.WriteLine($"skip {claim}: {why}");
    }

    internal int Close()
    {
        Console.WriteLine($"{_passed} passed, {_failed} failed, {_skipped} skipped");
        return _failed == 0 ? 0 : 1;
    }
}
