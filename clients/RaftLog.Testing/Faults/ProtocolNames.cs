using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Testing;

/// <summary>Parses Kafka API and error names.</summary>
internal static class ProtocolNames
{
    private static readonly Dictionary<string, ApiKey> Apis = Enum.GetValues<ApiKey>()
        .ToDictionary(static api => api.ToString(), StringComparer.Ordinal);

    private static readonly Dictionary<string, ErrorCode> Errors = Enum.GetValues<ErrorCode>()
        .Where(static e => e != ErrorCode.None)
        .ToDictionary(static e => e.ProtocolName(), StringComparer.Ordinal);

    /// <exception cref="ArgumentException">
    /// The name is unknown (the message suggests the closest), or the API is unsupported and would never trigger a
    /// fault.
    /// </exception>
    internal static ApiKey Api(string name, IReadOnlyCollection<ApiKey> served)
    {
        var api = Find(Apis, name, "request", nameof(Api));
        return served.Contains(api)
            ? api
            : throw new ArgumentException(
                $"The broker does not support '{name}', so no fault can be injected into it.",
                nameof(name)
            );
    }

    /// <exception cref="ArgumentException">The name is unknown. The message suggests the closest.</exception>
    internal static ErrorCode Error(string name) => Find(Errors, name, "error", nameof(Error));

    private static T Find<T>(Dictionary<string, T> known, string name, string kind, string parameter)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (known.TryGetValue(name, out var found))
            return found;
        var hint = Spelling.Closest(name, known.Keys) is { } nearest ? $" Did you mean '{nearest}'?" : "";
        throw new ArgumentException($"Kafka has no {kind} '{name}'.{hint}", parameter);
    }
}
