using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Storage;

namespace Praetor.Runtime.Agent.Store;

/// <summary>
/// Registrations as files of the data directory (http-agent 2.9): services/, checks/ and checks/state/, each file named by the SHA-256
/// of its id. A thread of its own does all writing; a file is written beside its place, synced and moved there, so a crash
/// leaves the old or the new one. What is equal to what was last written is not written again.
/// </summary>
public sealed class FileAgentStore : IAgentStore
{
    internal const int MaxFileBytes = 16 << 20;
    private const string TemporarySuffix = ".tmp";

    private readonly object _gate = new();
    private readonly string _directory;
    private readonly ILogger _logger;
    private readonly Thread _writer;
    private readonly Dictionary<string, byte[]> _written = new(StringComparer.Ordinal);
    private Dictionary<string, Change> _pending = new(StringComparer.Ordinal);
    private List<TaskCompletionSource> _waiters = [];
    private IOException? _untold;
    private bool _writing;
    private bool _stopping;

    /// <summary>Opens (and creates) the folders below <paramref name="dataDirectory"/>.</summary>
    /// <exception cref="IOException">The folders cannot be made.</exception>
    public FileAgentStore(string dataDirectory, ILogger logger)
    {
        _directory = dataDirectory;
        _logger = logger;
        foreach (AgentFileKind kind in Enum.GetValues<AgentFileKind>())
            DurableFile.CreateDirectory(FolderOf(_directory, kind));
        _writer = new Thread(WriteLoop) { Name = "praetor-agent-files", IsBackground = true };
        _writer.Start();
    }

    /// <inheritdoc/>
    public bool IsPersistent => true;

    /// <inheritdoc/>
    public IEnumerable<StoredDocument> Load(AgentFileKind kind)
    {
        var folder = new DirectoryInfo(FolderOf(_directory, kind));
        foreach (FileInfo file in folder.EnumerateFiles().OrderBy(file => file.Name, StringComparer.Ordinal))
        {
            if (file.Name.EndsWith(TemporarySuffix, StringComparison.Ordinal))
                TryDelete(file.FullName);
            else if (TryRead(file, kind) is { } document)
                yield return new StoredDocument(file.FullName, document);
        }
    }

    /// <inheritdoc/>
    public void Put(AgentFileKind kind, string id, byte[] json) => Queue(kind, id, json);

    /// <inheritdoc/>
    public void Remove(AgentFileKind kind, string id) => Queue(kind, id, null);

    /// <inheritdoc/>
    public ValueTask FlushAsync()
    {
        lock (_gate)
        {
            if (_untold is { } failure)
            {
                _untold = null;
                return ValueTask.FromException(failure);
            }

            if (_stopping || (!_writing && _pending.Count == 0))
                return ValueTask.CompletedTask;
            var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiters.Add(waiter);
            Monitor.Pulse(_gate);
            return new ValueTask(waiter.Task);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _stopping = true;
            Monitor.Pulse(_gate);
        }

        await Task.Run(_writer.Join).ConfigureAwait(false);
    }

    /// <summary>States of TTL checks come often and may be lost: they are not synced, nor compared, and their failure is only logged.</summary>
    private void Queue(AgentFileKind kind, string id, byte[]? json)
    {
        string path = PathOf(kind, id);
        bool durable = kind != AgentFileKind.CheckState;
        lock (_gate)
        {
            if (json is not null && _written.TryGetValue(path, out byte[]? hash) && hash.AsSpan().SequenceEqual(SHA256.HashData(json)))
                return;
            // The content is unknown until this change succeeds: one that fails at its last sync has replaced or deleted the file.
            _written.Remove(path);
            _pending[path] = new Change(json, durable);
            Monitor.Pulse(_gate);
        }
    }

    private void WriteLoop()
    {
        while (true)
        {
            Dictionary<string, Change> batch;
            lock (_gate)
            {
                while (_pending.Count == 0 && !_stopping)
                    Monitor.Wait(_gate);
                if (_pending.Count == 0)
                    return;
                batch = _pending;
                _pending = new Dictionary<string, Change>(StringComparer.Ordinal);
                _writing = true;
            }

            IOException? failure = null;
            foreach ((string path, Change change) in batch)
                failure = TryWrite(path, change) ?? failure;
            foreach (TaskCompletionSource waiter in TakeWaiters(failure))
                _ = failure is null ? waiter.TrySetResult() : waiter.TrySetException(failure);
        }
    }

    /// <summary>Whoever waited is done when nothing is left to write. A failure is told to all, as it may be theirs, or to the next who asks.</summary>
    private List<TaskCompletionSource> TakeWaiters(IOException? failure)
    {
        lock (_gate)
        {
            _writing = false;
            if (failure is null && _pending.Count > 0)
                return [];
            List<TaskCompletionSource> waiters = _waiters;
            _waiters = [];
            if (waiters.Count == 0 && failure is not null)
                _untold = failure;
            return waiters;
        }
    }

    private IOException? TryWrite(string path, Change change)
    {
        try
        {
            if (change.Json?.Length > MaxFileBytes)
                throw new IOException($"it is larger than {MaxFileBytes} bytes, so the next start would not read it");
            if (change.Json is not null)
                DurableFile.Replace(path, change.Json, change.Durable);
            else if (change.Durable)
                DurableFile.Delete(path);
            else
                File.Delete(path);
            lock (_gate)
            {
                if (change is { Json: { } json, Durable: true } && !_pending.ContainsKey(path))
                    _written[path] = SHA256.HashData(json);
            }

            return null;
        }
        catch (Exception failure)
        {
            AgentLog.WriteFailed(_logger, path, GoQuote.Quote(failure.Message));
            Duties.OfProcess.Report("registration files", failure, DutyOutcome.Handled);
            return !change.Durable ? null : failure as IOException ?? new IOException(failure.Message, failure);
        }
    }

    /// <summary>An I/O error at a registration ends the start. Without its service, the agent would delete a check's file.</summary>
    private byte[]? TryRead(FileInfo file, AgentFileKind kind)
    {
        try
        {
            if (file.Length > MaxFileBytes)
                throw new InvalidDataException($"larger than {MaxFileBytes} bytes");
            using FileStream stream = file.OpenRead();
            byte[] document = SpareArrays.Allocate((int)stream.Length);
            stream.ReadExactly(document);
            return document;
        }
        catch (Exception failure) when (failure is InvalidDataException or FileNotFoundException or UnauthorizedAccessException
            || (failure is IOException && kind == AgentFileKind.CheckState))
        {
            AgentLog.FileUnreadable(_logger, file.FullName, GoQuote.Quote(failure.Message));
            // A service or check must not vanish in silence: its reader treats an empty document as damaged.
            return kind != AgentFileKind.CheckState && failure is not FileNotFoundException ? [] : null;
        }
    }

    private void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            AgentLog.WriteFailed(_logger, path, GoQuote.Quote(failure.Message));
        }
    }

    internal static string FolderOf(string dataDirectory, AgentFileKind kind) => Path.Combine(dataDirectory, kind switch
    {
        AgentFileKind.Service => "services",
        AgentFileKind.Check => "checks",
        _ => Path.Combine("checks", "state"),
    });

    /// <summary>
    /// Returns the name of the file for an id. Every agent stores the empty one, whose hash is a constant here: the first hash loads
    /// OpenSSL, which costs an idle agent 0.7 MB.
    /// </summary>
    public static string NameOf(string id) => id.Length == 0
        ? "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
        : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    /// <summary>False for a stray file, such as the copy that an editor has left.</summary>
    public static bool IsOfAnId(string path) => Path.GetFileName(path).Length == NameOf("").Length;

    private string PathOf(AgentFileKind kind, string id) => Path.Combine(FolderOf(_directory, kind), NameOf(id));

    /// <summary>What is to become of a file: its new content, or its end.</summary>
    private readonly record struct Change(byte[]? Json, bool Durable);
}
