namespace RaftLog.Client;

/// <summary>Why one attempt failed.</summary>
/// <param name="Code">What the broker answered, or what fits best when it did not.</param>
/// <param name="Where">The broker; null when none was asked.</param>
/// <param name="Detail">A sentence that says more than the code.</param>
/// <param name="Cause">The exception behind it.</param>
/// <param name="Remedy">What somebody has to do, because trying again does not help; null when the code says all.</param>
internal sealed record Problem(ErrorCode Code, string? Where = null, string? Detail = null, Exception? Cause = null, string? Remedy = null)
{
    /// <summary>What happened, in words.</summary>
    internal string Sentence => Detail ?? Code.DefaultMessage();

    internal bool IsRetriable => Remedy is null && Code.IsRetriable();

    /// <summary>True when somebody who only reads should try again: also after an error that the broker itself did not expect.</summary>
    internal bool MayPass => IsRetriable || (Remedy is null && Code == ErrorCode.UnknownServerError);

    /// <summary>What to tell when any broker would do and several failed: there is hope while one of them may get better by itself.</summary>
    internal static Problem OfBrokers(Problem? earlier, Problem later)
    {
        if (earlier is null) return later;
        if (earlier.IsRetriable == later.IsRetriable) return earlier;
        var (passing, lasting) = later.IsRetriable ? (later, earlier) : (earlier, later);
        var remedy = lasting.Remedy ?? Advice.For(lasting.Code);
        return passing with { Detail = $"{passing.Sentence} And at {lasting.Where}: {lasting.Sentence} {remedy}" };
    }

    /// <summary>What to tell when each partition is needed and several failed: one that cannot get better by itself is enough.</summary>
    internal static Problem? OfPartitions(Problem? earlier, Problem? later) => later is null || earlier is { IsRetriable: false } ? earlier : later;

    /// <summary>Programs get one code for an unknown topic, whether the request had its name or its id.</summary>
    internal static ErrorCode ByName(ErrorCode code) => code is ErrorCode.UnknownTopicId or ErrorCode.InconsistentTopicId ? ErrorCode.UnknownTopicOrPartition : code;

    /// <summary>What a leader says about one partition.</summary>
    internal static Problem At(TopicPartition partition, ErrorCode code, string leader) =>
        new(code, leader, $"Partition {partition.Topic}-{partition.Partition}: {code.DefaultMessage()}");
}
