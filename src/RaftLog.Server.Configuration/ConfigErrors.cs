namespace RaftLog.Server.Configuration;

/// <summary>
/// Collects errors and each key's source location, so that all errors are reported together in reading order.
/// </summary>
internal sealed class ConfigErrors : IYamlErrors
{
    private readonly List<(ConfigOrigin? Origin, ConfigError Error)> _errors = [];
    private readonly Dictionary<string, ConfigOrigin> _origins = new(StringComparer.Ordinal);

    public void SetOrigin(string path, ConfigOrigin origin) => _origins[path] = origin;

    /// <summary>
    /// Returns the source location of <paramref name="path"/> or of its nearest configured ancestor, or null if there
    /// is none.
    /// </summary>
    public ConfigOrigin? OriginOf(string path)
    {
        while (true)
        {
            if (_origins.TryGetValue(path, out var origin))
                return origin;
            var dot = path.LastIndexOf('.');
            if (dot < 0)
                return null;
            path = path[..dot];
        }
    }

    /// <summary>The origin of exactly this key; null when it has its default.</summary>
    public ConfigOrigin? ExactOriginOf(string path) => _origins.GetValueOrDefault(path);

    public void Add(string path, string problem) => Add(OriginOf(path), path, problem);

    /// <summary>
    /// Omits what follows a colon in the name: it is a value that lacks a space, and may be a secret.
    /// </summary>
    public void AddUnknownKey(ConfigOrigin? origin, string path, string hint) =>
        Add(origin, path.Split(':', 2) is [var key, _] ? $"{key}:..." : path, "unknown key" + hint);

    public void Add(ConfigOrigin? origin, string path, string problem) =>
        _errors.Add(
            (
                origin,
                new ConfigError(
                    origin is null ? null : Redaction.Apply(origin.Text),
                    Redaction.Apply(path),
                    Redaction.Apply(problem)
                )
            )
        );

    /// <summary>False if this key or its section already has an error. Cross-key checks should then skip it.</summary>
    public bool IsValid(string path) =>
        !_errors.Any(e => e.Error.Path == path || path.StartsWith(e.Error.Path + ".", StringComparison.Ordinal));

    public bool MayBeSecret(string path) => SecretKeys.Contains(path);

    public IReadOnlyList<ConfigError> InReadingOrder() =>
        [.. _errors.OrderBy(e => e.Origin, Comparer<ConfigOrigin?>.Default).Select(e => e.Error)];
}
