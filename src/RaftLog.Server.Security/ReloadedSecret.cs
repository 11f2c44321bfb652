using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security;

/// <summary>
/// A secret in a file that may change while the broker runs, so that a rotation needs no restart. Thread-safe.
/// </summary>
internal sealed partial class ReloadedSecret
{
    /// <summary>The time between the reads of <see cref="Watch"/>.</summary>
    internal static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    private readonly string _key;
    private readonly string _path;
    private readonly int _lengthMin;
    private readonly ILogger _logger;
    private string _value;
    private string? _problem;
    private bool _isWatchReading;

    /// <param name="key">The configuration key that names the file.</param>
    /// <param name="logger">Logs changes and failed reloads.</param>
    /// <param name="lengthMin">The length of the shortest valid secret.</param>
    /// <exception cref="BrokerStartException">The file is unreadable, or its secret is too short.</exception>
    internal ReloadedSecret(string key, string path, ILogger logger, int lengthMin = 1)
    {
        (_key, _path, _logger, _lengthMin) = (key, path, logger, lengthMin);
        _value = ReadFile();
    }

    /// <summary>The secret as of the last successful read. Does not access the disk.</summary>
    internal string Value => Volatile.Read(ref _value);

    /// <summary>Logs a failed reload, in place of the default event.</summary>
    internal Action<ILogger, string> LogFailure { get; init; } = ReloadFailed;

    /// <summary>Reads the file. Returns the previous secret while the file is unreadable or invalid.</summary>
    internal string Reload()
    {
        try
        {
            var value = ReadFile();
            Volatile.Write(ref _problem, null);
            if (Interlocked.Exchange(ref _value, value) != value)
                Reloaded(_logger, _key);
        }
        catch (BrokerStartException e)
        {
            if (Interlocked.Exchange(ref _problem, e.Message) != e.Message)
                LogFailure(_logger, e.Message.TrimEnd('.'));
        }

        return Value;
    }

    /// <summary>
    /// Reloads the file periodically until the result is disposed, for readers that must not wait for a disk.
    /// </summary>
    /// <param name="reloaded">Called after each reload, on one thread at a time.</param>
    internal IDisposable Watch(TimeProvider time, Action? reloaded = null) =>
        time.CreateTimer(
            _ =>
            {
                if (Interlocked.Exchange(ref _isWatchReading, true))
                    return;
                Reload();
                reloaded?.Invoke();
                Volatile.Write(ref _isWatchReading, false);
            },
            null,
            WatchInterval,
            WatchInterval
        );

    [LoggerMessage(6598, LogLevel.Information, "Secret reloaded: {Key} has changed")]
    private static partial void Reloaded(ILogger logger, string key);

    [LoggerMessage(
        6599,
        LogLevel.Warning,
        "Reload of a secret failed: {Reason}. The broker keeps using the previous secret"
    )]
    private static partial void ReloadFailed(ILogger logger, string reason);

    /// <summary>Reads the file, and leaves <see cref="Value"/> unchanged.</summary>
    /// <exception cref="BrokerStartException">The file is unreadable, or its secret is too short.</exception>
    internal string ReadFile() =>
        SecretFile.Read(_key, _path) switch
        {
            var secret when System.Text.Encoding.UTF8.GetByteCount(secret) >= _lengthMin => secret,
            _ when _lengthMin == 1 => throw new BrokerStartException($"{_key}: {_path} is empty."),
            var secret => throw new BrokerStartException(
                $"{_key}: {_path} contains {secret.Length} characters; a secret needs at least {_lengthMin}. Generate one with `openssl rand -hex 32`."
            ),
        };
}
