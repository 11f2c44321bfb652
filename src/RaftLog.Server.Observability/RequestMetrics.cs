using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Kafka request counts, errors and latency by phase.</summary>
public sealed class RequestMetrics
{
    private readonly MetricNames _names;
    private readonly Counter _requests;
    private readonly Counter _errors;
    private readonly Histogram _durations;
    private readonly Histogram _phases;
    private readonly Counter _throttled;
    private readonly ApiSeries?[] _apis;
    private readonly ApiSeries _unknown;

    internal RequestMetrics(MetricFactory factory, MetricNames names)
    {
        _names = names;
        _requests = factory.CreateCounter(
            "raftlog_kafka_requests_total",
            "Completed Kafka requests, by API and by whether the response carried an error.",
            "api",
            "result"
        );
        _errors = factory.CreateCounter(
            "raftlog_kafka_request_errors_total",
            "Kafka responses with an error, by API and error name. Only the first error of a response counts.",
            "api",
            "error"
        );
        _durations = factory.CreateHistogram(
            "raftlog_kafka_request_duration_seconds",
            "Time from the last byte of a Kafka request until its response is written, including waits for data or replicas.",
            Buckets("api")
        );
        _phases = factory.CreateHistogram(
            "raftlog_kafka_request_phase_seconds",
            "Request time by phase: local (decoding and handling), wait (for a commit or for data), send (queueing and writing the response).",
            Buckets("api", "phase")
        );

        _throttled = factory.CreateCounter(
            "raftlog_kafka_throttled_seconds_total",
            "Time for which requests or new connections were throttled, by quota.",
            "quota"
        );

        _apis = new ApiSeries?[names.Apis.Count == 0 ? 0 : names.Apis.Keys.Max() + 1];
        foreach (var (key, name) in names.Apis)
            _apis[key] = new ApiSeries(this, name);
        _unknown = new ApiSeries(this, "unknown");
    }

    /// <summary>Counts one completed request.</summary>
    /// <param name="apiKey">The API key of the request.</param>
    /// <param name="errorCode">The first error code in the response, or 0 if there is none.</param>
    /// <param name="seconds">The time from the request's last byte until the response was written.</param>
    public void Completed(short apiKey, short errorCode, double seconds)
    {
        var api = SeriesOf(apiKey);
        api.Result(errorCode == 0).Inc();
        api.Duration().Observe(seconds);
        if (errorCode != 0)
            api.Error(errorCode).Inc();
    }

    /// <summary>
    /// Records the time that a request spent in one phase. Most APIs never wait, so an API's wait series is created on
    /// its first wait.
    /// </summary>
    public void InPhase(short apiKey, RequestPhase phase, double seconds)
    {
        var api = SeriesOf(apiKey);
        if (phase != RequestPhase.Wait || seconds > 0 || api.HasWaited)
            api.Phase(phase).Observe(seconds);
    }

    /// <summary>Records throttle time for a client that exceeded a quota.</summary>
    /// <param name="quota">Kafka's name for the quota.</param>
    /// <param name="seconds">The time added to the client's existing throttle.</param>
    public void Throttled(string quota, double seconds) => _throttled.WithLabels(quota).Inc(seconds);

    /// <summary>Returns an API's request count and total duration, overall or for one phase.</summary>
    internal (long Count, double Seconds) TotalOf(short apiKey, RequestPhase? phase = null) =>
        SeriesOf(apiKey).Total(phase);

    private ApiSeries SeriesOf(short apiKey) =>
        (uint)apiKey < (uint)_apis.Length ? _apis[apiKey] ?? _unknown : _unknown;

    private static HistogramConfiguration Buckets(params string[] labels) =>
        new() { Buckets = BrokerMetrics.DurationBuckets, LabelNames = labels };

    /// <summary>The cached labeled series of one API.</summary>
    /// <remarks>
    /// Each series is resolved on first use, so unused APIs have none. A race is harmless: the library returns the same
    /// child to both threads.
    /// </remarks>
    private sealed class ApiSeries(RequestMetrics owner, string api)
    {
        /// <summary>
        /// Kafka's codes range from -1 (UNKNOWN_SERVER_ERROR) to below 200. Codes that do not fit share the last slot.
        /// </summary>
        private const int ErrorPlaces = 256;

        private static readonly string[] PhaseNames = ["local", "wait", "send"];

        private readonly Histogram.Child?[] _phaseChildren = new Histogram.Child?[PhaseNames.Length];
        private Counter.Child?[]? _errorChildren;
        private Counter.Child? _ok;
        private Counter.Child? _failed;
        private Histogram.Child? _duration;

        public bool HasWaited => _phaseChildren[(int)RequestPhase.Wait] is not null;

        /// <summary>
        /// Creates both the success and the error series on the first request. An alert would miss the first error if
        /// that error created the series.
        /// </summary>
        public Counter.Child Result(bool isOk)
        {
            _ok ??= owner._requests.WithLabels(api, "ok");
            _failed ??= owner._requests.WithLabels(api, "error");
            return isOk ? _ok : _failed;
        }

        /// <summary>Reads the totals without creating a series for an unused API.</summary>
        public (long, double) Total(RequestPhase? phase) =>
            (phase is { } one ? _phaseChildren[(int)one] : _duration) is { } series
                ? (series.Count, series.Sum)
                : default;

        public Histogram.Child Duration() => _duration ??= owner._durations.WithLabels(api);

        public Histogram.Child Phase(RequestPhase phase) =>
            _phaseChildren[(int)phase] ??= owner._phases.WithLabels(api, PhaseNames[(int)phase]);

        public Counter.Child Error(short code)
        {
            var place = code is >= -1 and < ErrorPlaces - 2 ? code + 1 : ErrorPlaces - 1;
            var children = _errorChildren ??= new Counter.Child?[ErrorPlaces];
            return children[place] ??= owner._errors.WithLabels(
                api,
                place == ErrorPlaces - 1 ? "other" : owner._names.ErrorName(code)
            );
        }
    }
}

/// <summary>A phase of request processing.</summary>
public enum RequestPhase
{
    /// <summary>Decoding and handling, on the receiving thread.</summary>
    Local,

    /// <summary>Waiting for entries to commit or for data to fetch.</summary>
    Wait,

    /// <summary>Waiting for earlier responses, and writing the response.</summary>
    Send,
}
