# Run `./ostraka package` on Linux first. The build context is dist/.

FROM debian:12-slim AS unpack
ARG VERSION=0.9.0
COPY ostraka-${VERSION}-linux-*.tar.gz /archives/
RUN mkdir /opt/ostraka \
    && tar -xzf "/archives/ostraka-${VERSION}-linux-$(uname -m).tar.gz" -C /opt/ostraka --strip-components=1

# `--target mongo` builds a replacement for the official mongo image; see docs/guides/replacing-the-mongo-image.md.
FROM node:26-bookworm-slim AS mongo
# Compose files create key files with openssl, and give them to user 999.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates openssl procps && rm -rf /var/lib/apt/lists/* \
    && groupadd --system --gid 999 mongodb && useradd --system --uid 999 --gid 999 --home-dir /data/db mongodb \
    && install -d -o mongodb -g mongodb -m 1777 /data/db /data/configdb /var/log/mongodb && mkdir /docker-entrypoint-initdb.d
COPY --from=unpack /opt/ostraka /opt/ostraka
ENV LANG=C.UTF-8
# The last two commands check the runtimes, and fill mongosh's compile cache.
RUN cd /opt/ostraka/mongo-image && npm ci --omit=optional --ignore-scripts --no-audit --no-fund --cache /tmp/npm \
    && cp bin/* /usr/local/bin && cp mongosh.conf /etc && cd /usr/local/bin \
    && ln -s ostraka mongod && ln -s ostraka mongos && ln -s mongosh mongo && ln -s "$PWD"/mongo* /usr/bin \
    && ostraka version && mongosh --nodb --eval 1 && rm -rf /tmp/*
VOLUME /data/db /data/configdb
EXPOSE 27017
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["mongod"]

# The last stage is the default target.
FROM debian:12-slim AS server
# The Helm chart's jobs use curl and jq, and the Compose file openssl.
RUN apt-get update && apt-get install --yes --no-install-recommends curl jq openssl && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 ostraka && install -d -o ostraka -g ostraka /data/db
COPY --from=unpack /opt/ostraka /opt/ostraka
ENV PATH=/opt/ostraka/bin:$PATH LANG=C.UTF-8
USER 10001
# Fails the build if the runtime needs a newer C library than this base has.
RUN ostraka version
VOLUME /data/db
EXPOSE 27017
ENTRYPOINT ["ostraka"]
CMD ["cluster", "--auth", "--bind-ip", "0.0.0.0", "--data", "/data/db"]
