using Microsoft.Extensions.Logging;
using RaftLog.Server.Security;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// A secret whose file is read for each request, so that a rotation needs no restart. Thread-safe.
/// </summary>
internal sealed partial class ReloadedSecret
{
    private readonly string _key;
    private readonly string _path;
    private readonly ILogger _logger;
    private string _lastValue;
    private bool _isUnusable;

    /// <exception cref="BrokerStartException">The file is unreadable or empty.</exception>
    internal ReloadedSecret(string key, string path, ILogger logger)
    {
        (_key, _path, _logger) = (key, path, logger);
        _lastValue = ReadFile();
    }

    /// <summary>Returns the file's content, or its last content while the file is unreadable or empty.</summary>
    internal string Read()
    {
        try
        {
            (_lastValue, _isUnusable) = (ReadFile(), false);
        }
        catch (BrokerStartException e)
        {
            if (!Interlocked.Exchange(ref _isUnusable, true))
                ReloadFailed(_logger, e.Message.TrimEnd('.'));
        }

        return _lastValue;
    }

    [LoggerMessage(
        6599,
        LogLevel.Warning,
        "Reload of an object store secret failed: {Reason}. The broker keeps using the previous secret"
    )]
    private static partial void ReloadFailed(ILogger logger, string reason);

    private string ReadFile() =>
        SecretFile.Read(_key, _path) is { Length: > 0 } secret
            ? secret
            : throw new BrokerStartException($"{_key}: {_path} is empty.");
}
