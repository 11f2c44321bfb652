using System.Collections.Immutable;
using System.Text;
using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security;

/// <summary>
/// The brokers' shared secret in <c>cluster.secretFile</c>. After the file has changed, the previous secret stays valid
/// for the overlap, because the other brokers' files change at other times.
/// </summary>
internal sealed partial class ClusterSecret
{
    /// <summary>
    /// A shorter secret could be brute-forced by any host that accepts a broker's outbound connection.
    /// </summary>
    private const int BytesMin = 16;

    /// <summary>Bounds the size of a handshake, which has one proof for each secret.</summary>
    private const int PreviousMax = 7;

    private readonly ReloadedSecret _file;
    private readonly TimeSpan _overlap;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly List<(string Secret, long ReplacedAt)> _previous = [];
    private string _current;

    /// <exception cref="BrokerStartException">
    /// The file cannot be read, or the secret is too short or too large.
    /// </exception>
    internal ClusterSecret(string path, TimeSpan overlap, TimeProvider time, ILogger logger)
    {
        (_overlap, _time, _logger) = (overlap, time, logger);
        _file = new("cluster.secretFile", path, logger, BytesMin);
        _current = _file.Value;
        Valid = [Encoding.UTF8.GetBytes(_current)];
    }

    /// <summary>The valid secrets, the newest first.</summary>
    internal ImmutableArray<byte[]> Valid { get; private set; }

    /// <summary>Returns the only secret that a broker would have if it started now.</summary>
    /// <exception cref="BrokerStartException">That broker could not start.</exception>
    internal byte[] ReadFile() => Encoding.UTF8.GetBytes(_file.ReadFile());

    /// <summary>Follows the file until the result is disposed.</summary>
    /// <param name="changed">Called after <see cref="Valid"/> has changed.</param>
    internal IDisposable Watch(Action changed) => _file.Watch(_time, () =>
        {
            if (Update())
                changed();
        });

    [LoggerMessage(
        6597,
        LogLevel.Information,
        "Previous cluster secret expired. A broker that still uses it is now rejected"
    )]
    private static partial void Expired(ILogger logger);

    private bool Update()
    {
        var (secret, isChanged) = (_file.Value, _file.Value != _current);
        if (isChanged)
        {
            _previous.RemoveAll(each => each.Secret == secret);

            // The oldest secret is kept, because the other brokers are the most likely to have it.
            if (_previous.Count == PreviousMax)
                _previous.RemoveAt(0);
            _previous.Insert(0, (_current, _time.GetTimestamp()));
            _current = secret;
        }

        if (_previous.RemoveAll(each => _time.GetElapsedTime(each.ReplacedAt) >= _overlap) > 0)
            Expired(_logger);
        else if (!isChanged)
            return false;
        Valid = [.. _previous.Select(static each => each.Secret).Prepend(_current).Select(Encoding.UTF8.GetBytes)];
        return true;
    }
}
