using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Kafka requests: how many, how they ended, how long they took and where.</summary>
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
        _requests = factory.CreateCounter("raftlog_kafka_requests_total",
            "Completed Kafka requests, by API and by whether the response carried an error.", "api", "result");
        _errors = factory.CreateCounter("raftlog_kafka_request_errors_total",
            "Kafka responses with an error, by API and error name. Only the first error of a response counts.", "api", "error");
        _durations = factory.CreateHistogram("raftlog_kafka_request_duration_seconds",
            "Time from the last byte of a Kafka request until its response is written, including waits for data or replicas.", Buckets("api"));
        _phases = factory.CreateHistogram("raftlog_kafka_request_phase_seconds",
            "Request time by phase: local (decoding and handling), wait (for a commit or for data), send (queueing and writing the response).",
            Buckets("api", "phase"));

        _throttled = factory.CreateCounter("raftlog_kafka_throttled_seconds_total",
            "Time for which requests or new connections were throttled, by quota.", "quota");

        _apis = new ApiSeries?[names.Apis.Count == 0 ? 0 : names.Apis.Keys.Max() + 1];
        foreach (var (key, name) in names.Apis) _apis[key] = new ApiSeries(this, name);
        _unknown = new ApiSeries(this, "unknown");
    }

    /// <summary>Counts one answered request.</summary>
    /// <param name="apiKey">The API key of the request.</param>
    /// <param name="errorCode">The first error in the answer; 0 when there is none.</param>
    /// <param name="seconds">From the request's last byte to the answer being written.</param>
    public void Completed(short apiKey, short errorCode, double seconds)
    {
        var api = SeriesOf(apiKey);
        api.Result(errorCode == 0).Inc();
        api.Duration().Observe(seconds);
        if (errorCode != 0) api.Error(errorCode).Inc();
    }

    /// <summary>Adds the time one request spent in one phase. Most APIs never wait, so an API has series for waits from its first one on.</summary>
    public void InPhase(short apiKey, RequestPhase phase, double seconds)
    {
        var api = SeriesOf(apiKey);
        if (phase != RequestPhase.Wait || seconds > 0 || api.HasWaited) api.Phase(phase).Observe(seconds);
    }

    /// <summary>A client over a quota is to wait for so much longer.</summary>
    /// <param name="quota">Kafka's name for the quota.</param>
    /// <param name="seconds">How much longer than it already had to.</param>
    public void Throttled(string quota, double seconds) => _throttled.WithLabels(quota).Inc(seconds);

    /// <summary>How many requests of an API were answered, and how long they took: in all, or in one phase.</summary>
    internal (long Count, double Seconds) TotalOf(short apiKey, RequestPhase? phase = null) => SeriesOf(apiKey).Total(phase);

    private ApiSeries SeriesOf(short apiKey) => (uint)apiKey < (uint)_apis.Length ? _apis[apiKey] ?? _unknown : _unknown;

    private static HistogramConfiguration Buckets(params string[] labels) => new() { Buckets = BrokerMetrics.DurationBuckets, LabelNames = labels };

    /// <summary>The resolved children of one API.</summary>
    /// <remarks>
    /// Each is resolved at its first use and kept, so that APIs nobody calls have no series. Two threads may resolve the same
    /// one at once: the library hands both the same child.
    /// </remarks>
    private sealed class ApiSeries(RequestMetrics owner, string api)
    {
        /// <summary>Kafka's codes start at -1 (UNKNOWN_SERVER_ERROR) and end below 200; what lies outside shares the last place.</summary>
        private const int ErrorPlaces = 256;

        private static readonly string[] PhaseNames = ["local", "wait", "send"];

        private readonly Counter.Child?[] _errorChildren = new Counter.Child?[ErrorPlaces];
        private readonly Histogram.Child?[] _phaseChildren = new Histogram.Child?[PhaseNames.Length];
        private Counter.Child? _ok;
        private Counter.Child? _failed;
        private Histogram.Child? _duration;

        public bool HasWaited => _phaseChildren[(int)RequestPhase.Wait] is not null;

        /// <summary>Both are there from the first request on: an alert on errors would miss the first one if its series began with it.</summary>
        public Counter.Child Result(bool isOk)
        {
            _ok ??= owner._requests.WithLabels(api, "ok");
            _failed ??= owner._requests.WithLabels(api, "error");
            return isOk ? _ok : _failed;
        }

        /// <summary>Makes no series: who only looks is no caller of the API.</summary>
        public (long, double) Total(RequestPhase? phase) => (phase is { } one ? _phaseChildren[(int)one] : _duration) is { } series ? (series.Count, series.Sum) : default;

        public Histogram.Child Duration() => _duration ??= owner._durations.WithLabels(api);

        public Histogram.Child Phase(RequestPhase phase) => _phaseChildren[(int)phase] ??= owner._phases.WithLabels(api, PhaseNames[(int)phase]);

        public Counter.Child Error(short code)
        {
            var place = code is >= -1 and < ErrorPlaces - 2 ? code + 1 : ErrorPlaces - 1;
            return _errorChildren[place] ??= owner._errors.WithLabels(api, place == ErrorPlaces - 1 ? "other" : owner._names.ErrorName(code));
        }
    }
}

/// <summary>Where a request spends time.</summary>
public enum RequestPhase
{
    /// <summary>Decoded and handled, on the thread that received it.</summary>
    Local,

    /// <summary>Waiting, until its entries are committed or there is something to fetch.</summary>
    Wait,

    /// <summary>Its answer waits for its turn and is written.</summary>
    Send,
}
