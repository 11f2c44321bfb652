namespace RaftLog.Fuzz;

/// <summary>A fuzz target. Its corpus is read-only once built, and all mutable state belongs to the workers.</summary>
internal abstract class FuzzTarget
{
    /// <summary>The name on the command line and in reports.</summary>
    public abstract string Name { get; }

    /// <summary>A human-readable description of the input.</summary>
    public abstract string Summary { get; }

    /// <summary>Builds the corpus of valid inputs, deterministically from the seed.</summary>
    public abstract void Prepare(ulong seed);

    /// <summary>Creates the state for one thread.</summary>
    public abstract FuzzWorker CreateWorker();

    /// <summary>Adds a worker's counts to the target's; called by one thread at a time.</summary>
    public abstract void Collect(FuzzWorker worker);

    /// <summary>Formats the statistics for the report. Call after <see cref="Collect"/>.</summary>
    public abstract string Describe();

    /// <summary>Checks over the run as a whole, such as coverage.</summary>
    /// <param name="executions">The number of executions.</param>
    public virtual IEnumerable<FuzzCheck> Judge(long executions) => [];
}

/// <summary>The per-thread state of a target.</summary>
internal abstract class FuzzWorker
{
    /// <summary>
    /// Generates one input, passes it to the code under test, and checks the result. Any exception is a failure.
    /// </summary>
    public abstract void Execute(FuzzRandom random);

    /// <summary>The input of the last execution, for a report.</summary>
    public abstract string DescribeInput();

    protected static string Hex(ReadOnlySpan<byte> bytes)
    {
        const int bytesMax = 4096;
        return bytes.Length <= bytesMax
            ? $"{bytes.Length} bytes {Convert.ToHexStringLower(bytes)}"
            : $"{bytes.Length} bytes {Convert.ToHexStringLower(bytes[..bytesMax])}… (the rest is left out)";
    }
}

/// <summary>The result of a check.</summary>
/// <param name="Claim">The expected property.</param>
/// <param name="Holds">True if the check passed.</param>
/// <param name="Detail">The measured values.</param>
internal sealed record FuzzCheck(string Claim, bool Holds, string Detail);
