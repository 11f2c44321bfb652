using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>An error code and message. The default value means success.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why nothing was done.</param>
/// <param name="Message">The error message; null on success.</param>
public readonly record struct MetadataResult(ErrorCode Error = ErrorCode.None, string? Message = null)
{
    /// <summary>Success.</summary>
    public static MetadataResult Done => default;

    /// <summary>True without an error.</summary>
    public bool Succeeded => Error == ErrorCode.None;
}

/// <summary>A block of producer ids reserved for the requesting broker.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why the allocation failed.</param>
/// <param name="FirstId">The first id in the block.</param>
/// <param name="Count">The number of ids; 0 on error.</param>
public readonly record struct ProducerIdBlock(ErrorCode Error, long FirstId, int Count);

/// <summary>One feature of an UpdateFeatures request.</summary>
/// <param name="Level">The level to finalize; 0 to disable the feature.</param>
public readonly record struct FeatureUpdate(string Name, short Level);

/// <summary>The result of one feature update.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why it was not changed.</param>
/// <param name="Message">The error message; null on success.</param>
public sealed record FeatureUpdateResult(string Name, ErrorCode Error = ErrorCode.None, string? Message = null);
