using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// An IncrementalAlterConfigs operation, numbered as on the wire. Other numbers are rejected with an error that
/// includes the number.
/// </summary>
public enum ConfigOperation : sbyte
{
    /// <summary>Sets the value.</summary>
    Set = 0,

    /// <summary>Removes the override, so that the next config level applies.</summary>
    Delete = 1,

    /// <summary>Adds elements to a list.</summary>
    Append = 2,

    /// <summary>Removes elements from a list.</summary>
    Subtract = 3,
}

/// <summary>One change of an IncrementalAlterConfigs request.</summary>
/// <param name="Value">The value; ignored for <see cref="ConfigOperation.Delete"/>.</param>
public readonly record struct ConfigAlteration(ConfigOperation Operation, string Name, string? Value);

/// <summary>One resource of an IncrementalAlterConfigs request.</summary>
/// <param name="Alterations">The changes, each config once.</param>
public sealed record ResourceAlterations(ConfigResource Resource, ImmutableArray<ConfigAlteration> Alterations);

/// <summary>
/// One resource of an AlterConfigs request, with its complete set of overrides. Omitted configs revert to their
/// defaults.
/// </summary>
/// <param name="Configs">The configs, each once.</param>
public sealed record ResourceReplacement(
    ConfigResource Resource,
    ImmutableArray<KeyValuePair<string, string?>> Configs
);

/// <summary>The result of altering one resource's configs.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why the resource was left unchanged.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
public sealed record AlterConfigsResult(
    ConfigResource Resource,
    ErrorCode Error = ErrorCode.None,
    string? Message = null
);
